// A grid of images in sections, with a selection and a cursor. Only the rows in sight are in the document, so any number of images scrolls alike.

import { make } from "/dash/dom.js";

const gap = 8, headingHeight = 46, beyond = 300; // pixels

export const idOf = (image) => `${image.class}/${image.name}`;

/**
 * @typedef {{ class: string, name: string, stamp: string, guess?: string, sure?: number, note?: string, new?: boolean, test?: string, waiting?: boolean }} Tile
 * @typedef {{ key: string, title: string, class?: string, open?: boolean, pictures: Tile[] }} Section
 * @typedef {object} Draw
 * @property {(section: Section, shown: Tile[]) => Node[]} heading
 * @property {(image: Tile) => Node[]} tile
 * @property {(section: Section) => number} rows how many of them are shown
 * @property {(width: number) => number} side the least width of a tile
 * @property {() => number} footer the room below its image
 * @property {() => boolean} stepwise the cursor always shows, since images are labelled one by one
 */

export class Grid {
  /** @type {Section[]} */ sections = [];
  /** @type {{ top: number, height: number, section?: Section, shown?: Tile[], first?: number, images?: Tile[] }[]} headings, and images */ rows = [];
  /** @type {{ image: Tile, section: Section, shown: Tile[], row: number }[]} the images that are shown, in their order */ cells = [];
  /** @type {Map<number, HTMLElement>} by row */ mounted = new Map();
  /** @type {Map<string, Tile>} */ selected = new Map();
  cursor = 0;
  anchor = 0; // of a range

  /** @param {any} scroller @param {Draw} draw @param {() => void} changed is called when the selection or the images in sight may have */
  constructor(scroller, draw, changed) {
    this.scroller = scroller;
    this.body = scroller.firstElementChild;
    this.draw = draw;
    this.changed = changed;
    scroller.addEventListener("scroll", () => this.render(), { passive: true });
    scroller.addEventListener("click", (event) => this.click(event));
    scroller.addEventListener("pointerdown", () => scroller.classList.toggle("keyboard", draw.stepwise()));
    scroller.addEventListener("focus", () => { if (scroller.matches(":focus-visible")) this.showCursor(); });
    new ResizeObserver(() => (this.body.clientWidth === this.width ? this.render() : this.layout())).observe(scroller);
  }

  // show replaces the sections. What is still there stays selected.
  show(sections, fresh) {
    this.sections = sections;
    if (fresh) {
      this.selected.clear();
      this.cursor = this.anchor = this.scroller.scrollTop = 0;
      if (document.activeElement !== this.scroller) this.scroller.classList.remove("keyboard");
    }
    this.layout();
  }

  // layout divides the images into rows.
  layout() {
    this.width = this.body.clientWidth;
    this.columns = Math.max(1, Math.floor((this.width + gap) / (this.draw.side(this.width) + gap)));
    this.side = Math.max(40, Math.floor((this.width + gap) / this.columns - gap));
    this.height = this.side + this.draw.footer();
    this.rows = [];
    this.cells = [];
    let top = 0;
    for (const section of this.sections) {
      const shown = section.pictures.slice(0, this.draw.rows(section) * this.columns);
      this.rows.push({ top, height: headingHeight, section, shown });
      top += headingHeight;
      for (let at = 0; at < shown.length; at += this.columns, top += this.height + gap) {
        const row = { top, height: this.height, first: this.cells.length, images: shown.slice(at, at + this.columns) };
        for (const image of row.images) this.cells.push({ image, section, shown, row: this.rows.length });
        this.rows.push(row);
      }
    }
    const before = this.selected;
    this.selected = new Map(before.size ? this.cells.filter((c) => before.has(idOf(c.image))).map((c) => [idOf(c.image), c.image]) : []);
    this.cursor = Math.max(0, Math.min(this.cursor, this.cells.length - 1));
    this.body.style.cssText = `height: ${top + gap}px; --side: ${this.side}px; --gap: ${gap}px`;
    this.scroller.setAttribute("aria-rowcount", this.rows.length);
    this.mounted.clear();
    this.body.replaceChildren();
    this.render();
  }

  // between returns the numbers of the rows that reach into a span of the grid's height.
  between(from, to) {
    let low = 0;
    for (let high = this.rows.length; low < high;) {
      const middle = (low + high) >> 1;
      if (this.rows[middle].top + this.rows[middle].height <= from) low = middle + 1; else high = middle;
    }
    const numbers = [];
    for (; this.rows[low]?.top < to; low++) numbers.push(low);
    return numbers;
  }

  render() {
    const { scrollTop, clientHeight } = this.scroller, wanted = new Set(this.between(scrollTop - beyond, scrollTop + clientHeight + beyond));
    for (const [number, element] of this.mounted) if (!wanted.has(number)) { element.remove(); this.mounted.delete(number); }
    let before = null;
    for (const number of wanted) {
      if (!this.mounted.has(number)) {
        this.mounted.set(number, this.makeRow(number));
        if (before) before.after(this.mounted.get(number)); else this.body.prepend(this.mounted.get(number));
      }
      before = this.mounted.get(number);
    }
    this.mark();
  }

  makeRow(number) {
    const { top, height, section, shown, first, images } = this.rows[number], row = make("div", { role: "row", "aria-rowindex": number + 1 });
    row.style.cssText = `transform: translateY(${top}px); height: ${height}px`;
    if (section) {
      row.className = "heading";
      row.append(make("div", { role: "rowheader" }, ...this.draw.heading(section, shown)));
    }
    images?.forEach((image, i) => row.append(make("div", {
      role: "gridcell", className: "tile", id: `cell-${first + i}`, "data-cell": first + i, draggable: true, title: image.name,
    }, ...this.draw.tile(image))));
    for (const b of row.querySelectorAll("button")) b.tabIndex = -1; // each has its key
    return row;
  }

  // mark shows the selection and the cursor.
  mark() {
    if (this.draw.stepwise()) this.scroller.classList.add("keyboard");
    this.scroller.removeAttribute("aria-activedescendant");
    for (const tile of this.body.querySelectorAll(".tile")) {
      const at = Number(tile.dataset.cell);
      tile.setAttribute("aria-selected", this.selected.has(idOf(this.cells[at].image)));
      if (tile.classList.toggle("cursor", at === this.cursor)) this.scroller.setAttribute("aria-activedescendant", tile.id);
    }
    this.changed();
  }

  // inSight returns the images of which the user sees at least three quarters.
  inSight() {
    const { scrollTop, clientHeight } = this.scroller, most = 0.75 * this.height;
    return this.between(scrollTop + most, scrollTop + clientHeight - most).flatMap((number) => this.rows[number].images ?? []);
  }

  // chosen returns the selected images, or else the one under a visible cursor.
  chosen() {
    if (this.selected.size) return [...this.selected.values()];
    return this.scroller.classList.contains("keyboard") && this.cells.length ? [this.cells[this.cursor].image] : [];
  }

  // select adds images to the selection, or takes them out.
  select(images, on = true) {
    for (const image of images) if (on) this.selected.set(idOf(image), image); else this.selected.delete(idOf(image));
    this.mark();
  }

  clear() { this.select([...this.selected.values()], false); }

  toggle(images) { this.select(images, !images.every((image) => this.selected.has(idOf(image)))); }

  cellOf(event) { return this.cells[event.target.closest?.(".tile")?.dataset.cell]; }

  click(event) {
    const tile = event.target.closest(".tile");
    if (!tile || event.target.closest("button")) return;
    this.scroller.focus({ preventScroll: true });
    this.moveTo(Number(tile.dataset.cell), event.shiftKey, true);
  }

  moveTo(at, extend, toggle) {
    if (!this.cells.length) return;
    this.cursor = Math.max(0, Math.min(at, this.cells.length - 1));
    if (!extend) this.anchor = this.cursor;
    const range = this.cells.slice(Math.min(this.anchor, this.cursor), Math.max(this.anchor, this.cursor) + 1).map((c) => c.image);
    if (toggle && !extend) this.toggle(range); else this.select(extend ? range : []);
  }

  showCursor() {
    this.scroller.classList.add("keyboard");
    const row = this.rows[this.cells[this.cursor]?.row], { scrollTop, clientHeight } = this.scroller;
    if (row) this.scroller.scrollTop = Math.min(Math.max(scrollTop, row.top + row.height + gap - clientHeight), row.top - headingHeight);
    this.render();
  }

  // reveal moves the cursor to the first of some images that the grid has.
  reveal(images) {
    const ids = new Set(images.map(idOf)), at = this.cells.findIndex((c) => ids.has(idOf(c.image)));
    if (at < 0) return;
    this.cursor = this.anchor = at;
    this.showCursor();
  }

  // below returns the cell that is so many rows of images further down.
  below(rows) {
    const from = this.cells[this.cursor].row;
    let to = from;
    for (let at = from, left = Math.abs(rows); left && this.rows[at += Math.sign(rows)];) if (this.rows[at].images) { to = at; left--; }
    return this.rows[to].first + Math.min(this.cursor - this.rows[from].first, this.rows[to].images.length - 1);
  }

  // press handles the keys that move and select, and says whether it was one of these.
  press({ key, shiftKey }) {
    if (!this.cells.length) return false;
    const page = Math.max(1, Math.floor(this.scroller.clientHeight / (this.height + gap)) - 1), rows = { ArrowDown: 1, ArrowUp: -1, PageDown: page, PageUp: -page }[key];
    const to = rows ? this.below(rows) : { ArrowRight: this.cursor + 1, ArrowLeft: this.cursor - 1, Home: 0, End: Infinity, " ": this.cursor }[key];
    if (to === undefined) return false;
    this.moveTo(to, shiftKey, key === " ");
    this.scroller.focus({ preventScroll: true });
    this.showCursor();
    return true;
  }
}
