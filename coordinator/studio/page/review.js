// A page of images with their boxes, of which the user accepts the ticked ones at once. The page fits the screen, so nothing is accepted unseen.
import { make, say } from "/dash/dom.js";
import { awaitsGuesses, boxesOf, draftKey, draftOf } from "/studio/drafts.js";
import { mark, marked, summary } from "/studio/marks.js";
import { state } from "/studio/state.js";
import { thumb } from "/studio/thumbs.js";
import { button, redraw } from "/studio/widgets.js";

// tickable reports whether an image can be accepted without being opened.
const tickable = (p) => !p.done && !p.test && !p.fault && !awaitsGuesses(p) && state.order.length > 0;

function caption(p) {
  if (p.fault) return "Faulty label";
  if (awaitsGuesses(p)) return "Looking …";
  if (p.test && !p.done) return "Test image";
  return (draftOf(p) ? "Draft: " : p.done ? "✓ " : "") + summary({ boxes: boxesOf(p) });
}

export class Review {
  size = 20; // the images that fit
  scale = 1;
  images = [];
  tiles = new Map(); // by draftKey, like the next two
  ticks = new Map(); // that the user has set or cleared
  cursor = "";

  /** @param {any} element @param {{ edit: (image: any) => void, ticked: () => void, resized: () => void }} on */
  constructor(element, on) {
    this.element = element;
    this.on = on;
    new ResizeObserver(() => this.layout()).observe(element);
  }

  layout() {
    const { clientWidth, clientHeight, style } = this.element, before = this.size;
    if (!clientWidth) return;
    const columns = Math.max(1, Math.round(clientWidth / (215 * this.scale))), rows = Math.max(1, Math.round(clientHeight / (165 * this.scale)));
    style.gridTemplate = `repeat(${rows}, minmax(0, 1fr)) / repeat(${columns}, minmax(0, 1fr))`;
    this.size = rows * columns;
    if (this.size !== before) this.on.resized();
  }

  zoom(factor) {
    this.scale = Math.max(0.8, Math.min(1.8, this.scale * Math.sqrt(factor)));
    this.layout();
  }

  // An image without boxes starts without a tick, since it would teach that its objects are background.
  isTicked(p) { return tickable(p) && (this.ticks.get(draftKey(p)) ?? boxesOf(p).length > 0); }

  get ticked() { return this.images.filter((p) => this.isTicked(p)); }

  // current is the image that was last clicked, or reached with the keyboard.
  get current() { return this.images.find((p) => draftKey(p) === this.cursor); }

  tick(images, on) {
    for (const p of images) this.ticks.set(draftKey(p), on);
    this.on.ticked();
  }

  makeTile(p) {
    const box = make("input", { type: "checkbox", "aria-label": `Accept ${p.name}` }), marks = make("span"), tag = make("b"), edit = () => this.on.edit(p);
    const label = make("label", {}, marked(thumb(p), [marks]), box);
    const item = make("li", { title: p.name }, label, make("p", {}, tag, make("span", { text: p.name }), button("Edit", edit, { className: "small plain", "aria-label": `Edit ${p.name}` })));
    box.addEventListener("change", () => {
      this.cursor = draftKey(p); // Safari does not focus a box that is clicked
      this.tick([p], box.checked);
    });
    label.addEventListener("click", (event) => {
      if (!box.hidden) return;
      event.preventDefault();
      edit();
    });
    label.addEventListener("dblclick", edit);
    item.addEventListener("focusin", () => {
      this.cursor = draftKey(p);
      this.on.ticked();
    });
    return { item, box, marks, tag };
  }

  // show keeps the tiles that are there already, and with them the focus.
  show(images) {
    this.images = images;
    this.tiles = new Map(images.map((p) => [draftKey(p), this.tiles.get(draftKey(p)) ?? this.makeTile(p)]));
    redraw(this.element, [...this.tiles.keys()], () => [...this.tiles.values()].map((t) => t.item));
    for (const p of images) {
      const { item, box, marks, tag } = this.tiles.get(draftKey(p)), boxes = boxesOf(p);
      Object.assign(box, { hidden: !tickable(p), checked: this.isTicked(p) });
      item.ariaBusy = awaitsGuesses(p);
      item.classList.toggle("cursor", draftKey(p) === this.cursor);
      redraw(marks, [boxes, state.order], () => boxes.map((b) => mark(b)));
      tag.className = draftOf(p) || p.fault ? "caveat" : p.done ? "done" : "";
      say(tag, caption(p));
    }
  }
}
