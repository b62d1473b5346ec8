// The editor of one image's boxes, for mouse, pen, touch and keys. Dragging draws a box, unless it starts on the selected one. Two fingers, the wheel, and
// the other buttons zoom and pan.
import { make } from "/dash/dom.js";
import { mark, place } from "/studio/marks.js";

const slack = 4; // pixels that a click may move, and the least side of a box
const mostZoom = 16; // or for a large photograph as much as shows each of its pixels four times as wide
const previewSide = 1600; // as in thumbnail.go
const handles = { nw: [0, 1], n: [1], ne: [2, 1], e: [2], se: [2, 3], s: [3], sw: [0, 3], w: [0] }; // the edges that each moves
const arrows = { ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1] };

const clamp = (v, low = 0, high = 1) => Math.max(low, Math.min(high, v));
const upright = (r) => [Math.min(r[0], r[2]), Math.min(r[1], r[3]), Math.max(r[0], r[2]), Math.max(r[1], r[3])].map((v) => clamp(v));
const area = (r) => (r[2] - r[0]) * (r[3] - r[1]);
const contains = (r, p) => p[0] >= r[0] && p[0] <= r[2] && p[1] >= r[1] && p[1] <= r[3];

function moved(box, x, y) {
  const by = [clamp(x, -box[0], 1 - box[2]), clamp(y, -box[1], 1 - box[3])];
  return box.map((edge, i) => edge + by[i % 2]);
}

export class Editor {
  /** @type {{ class: string, box: number[], score?: number }[]} */ boxes = [];
  selected = -1;
  view = { zoom: 1, x: 0, y: 0 }; // the image's centre, in pixels from that of the canvas
  pointers = new Map();
  gesture = null;
  preview = true; // the image may have more pixels than the editor has asked for

  /** @param {any} canvas @param {{ edited: (boxes: any[]) => void, drawn: (box: number[]) => void, magnified: () => void, selected: () => void, pen: () => string }} on */
  constructor(canvas, on) {
    this.canvas = canvas;
    this.sheet = canvas.firstElementChild;
    this.photo = this.sheet.firstElementChild;
    this.layer = this.sheet.lastElementChild;
    this.on = on;
    canvas.addEventListener("pointerdown", (event) => this.down(event));
    canvas.addEventListener("pointermove", (event) => this.move(event));
    for (const kind of ["pointerup", "pointercancel"]) canvas.addEventListener(kind, (event) => this.up(event));
    canvas.addEventListener("contextmenu", (event) => event.preventDefault());
    canvas.addEventListener("wheel", (event) => {
      event.preventDefault();
      this.zoom(2 ** clamp(-event.deltaY / (event.ctrlKey ? 100 : 400), -1, 1), event.clientX, event.clientY);
    }, { passive: false });
    this.photo.addEventListener("load", () => this.layout());
    new ResizeObserver(() => this.layout()).observe(canvas);
  }

  // open starts with another image, or for "" with none.
  open(url, name) {
    URL.revokeObjectURL(this.photo.src);
    if (url) Object.assign(this.photo, { src: url, alt: name }); else this.photo.removeAttribute("src");
    this.sheet.hidden = !url;
    this.view = { zoom: 1, x: 0, y: 0 };
    this.selected = -1;
    this.gesture = null;
    this.preview = true;
  }

  // sharpen shows a larger copy of the open image.
  sharpen(url) {
    URL.revokeObjectURL(this.photo.src);
    this.photo.src = url;
  }

  // busy says that the boxes must not be replaced by other guesses.
  get busy() { return Boolean(this.gesture) || this.selected >= 0; }

  show(boxes) {
    this.boxes = boxes;
    this.select(this.selected < boxes.length ? this.selected : -1);
  }

  select(at) {
    this.selected = at;
    this.layer.replaceChildren(...this.boxes.map((b, i) => {
      const element = mark(b, b.class, `${b.score ? "guessed" : ""} ${i === at ? "selected" : ""}`);
      if (i === at) element.append(...Object.keys(handles).map((handle) => make("i", { "data-handle": handle })));
      return element;
    }));
    this.layer.classList.toggle("crowded", this.boxes.length > 8);
    this.on.selected();
  }

  // change replaces the selected box by what a function makes of it, which may be nothing.
  change(to) {
    if (this.selected < 0) return;
    const at = this.selected, changed = to({ class: this.boxes[at].class, box: this.boxes[at].box });
    if (!changed) this.selected = -1;
    this.on.edited(changed ? this.boxes.with(at, changed) : this.boxes.toSpliced(at, 1));
  }

  layout() {
    const { clientWidth, clientHeight } = this.canvas, { naturalWidth, naturalHeight } = this.photo, margin = 24, v = this.view;
    if (!naturalWidth) return;
    const scale = v.zoom * Math.min((clientWidth - margin) / naturalWidth, (clientHeight - margin) / naturalHeight), width = scale * naturalWidth, height = scale * naturalHeight;
    const within = (offset, spare) => clamp(offset, -Math.max(0, spare + margin) / 2, Math.max(0, spare + margin) / 2);
    v.x = within(v.x, width - clientWidth);
    v.y = within(v.y, height - clientHeight);
    this.sheet.style.cssText = `width: ${width}px; height: ${height}px; left: ${(clientWidth - width) / 2 + v.x}px; top: ${(clientHeight - height) / 2 + v.y}px`;
    if (this.preview && v.zoom > 1 && scale * devicePixelRatio > 1 && Math.max(naturalWidth, naturalHeight) === previewSide) {
      this.preview = false;
      this.on.magnified();
    }
  }

  // zoom keeps a point of the screen in its place, by default the canvas's centre.
  zoom(factor, x = NaN, y = NaN) {
    const r = this.canvas.getBoundingClientRect(), v = this.view;
    const by = clamp(v.zoom * factor, 1, Math.max(mostZoom, 4 * v.zoom * this.photo.naturalWidth / this.sheet.clientWidth || 0)) / v.zoom;
    const dx = x - r.left - r.width / 2 || 0, dy = y - r.top - r.height / 2 || 0;
    this.view = { zoom: v.zoom * by, x: dx + (v.x - dx) * by, y: dy + (v.y - dy) * by };
    this.layout();
  }

  pan(x, y) {
    this.view.x += x;
    this.view.y += y;
    this.layout();
  }

  pointOf({ clientX, clientY }) {
    const r = this.sheet.getBoundingClientRect();
    return [(clientX - r.left) / r.width, (clientY - r.top) / r.height];
  }

  down(event) {
    if (this.sheet.hidden || event.target.closest("button")) return;
    this.canvas.setPointerCapture(event.pointerId);
    this.pointers.set(event.pointerId, event);
    const from = this.pointOf(event), box = this.boxes[this.selected]?.box, edges = handles[event.target.dataset.handle];
    if (this.pointers.size > 1 || event.button > 0) {
      this.gesture = {};
      this.select(this.selected); // without what the first finger has begun
    } else if (edges) {
      this.gesture = { event, shape: (to) => upright(box.map((edge, i) => (edges.includes(i) ? edge + to[i % 2] - from[i % 2] : edge))) };
    } else if (box && contains(box, from)) {
      this.gesture = { event, shape: (to) => moved(box, to[0] - from[0], to[1] - from[1]) };
    } else {
      this.gesture = { event, fresh: true, shape: (to) => upright([...from, ...to]) };
    }
  }

  move(event) {
    const g = this.gesture, before = this.pointers.get(event.pointerId);
    if (!g || !before) return;
    this.pointers.set(event.pointerId, event);
    if (!g.shape) {
      const other = [...this.pointers.values()].find((p) => p !== event), apart = (p) => Math.hypot(p.clientX - other.clientX, p.clientY - other.clientY) || 1;
      if (other) this.zoom(apart(event) / apart(before), (event.clientX + other.clientX) / 2, (event.clientY + other.clientY) / 2);
      this.pan((event.clientX - before.clientX) / this.pointers.size, (event.clientY - before.clientY) / this.pointers.size);
    } else if (g.box || Math.hypot(event.clientX - g.event.clientX, event.clientY - g.event.clientY) > slack) {
      if (g.fresh && !g.box) this.select(-1);
      g.box = g.shape(this.pointOf(event));
      g.element ??= g.fresh ? this.layer.appendChild(mark({ class: this.on.pen(), box: g.box })) : this.layer.children[this.selected];
      place(g.element, g.box);
    }
  }

  up(event) {
    const g = this.gesture;
    if (!this.pointers.delete(event.pointerId) || this.pointers.size) return;
    this.gesture = null;
    if (!g?.shape || event.type === "pointercancel" || g.box && !this.visible(g.box)) this.select(this.selected);
    else if (!g.box) this.select(this.under(this.pointOf(event)));
    else if (g.fresh) this.on.drawn(g.box);
    else this.change((b) => ({ ...b, box: g.box }));
  }

  visible([left, top, right, bottom]) { return (right - left) * this.sheet.clientWidth >= slack && (bottom - top) * this.sheet.clientHeight >= slack; }

  // under returns the smallest box at a point. If one of those is selected, it returns the next larger one, so that each can be reached.
  under(point) {
    const all = [...this.boxes.keys()].filter((i) => contains(this.boxes[i].box, point)).sort((a, b) => area(this.boxes[a].box) - area(this.boxes[b].box));
    return all[(all.indexOf(this.selected) + 1) % all.length] ?? -1;
  }

  // nudge moves the selected box by an arrow key, or its lower right corner. It reports whether there was such a box and key.
  nudge(key, resize) {
    const step = 3, [x, y] = arrows[key] ?? [];
    if (x === undefined || this.selected < 0) return false;
    const dx = x * step / this.sheet.clientWidth, dy = y * step / this.sheet.clientHeight, old = this.boxes[this.selected].box;
    const box = resize ? upright([old[0], old[1], old[2] + dx, old[3] + dy]) : moved(old, dx, dy);
    if (this.visible(box)) this.change((b) => ({ ...b, box }));
    return true;
  }
}
