// A grid of pictures in sections, with a selection and a cursor. Only the rows in sight are in the document, so any number of pictures scrolls alike.

import { make } from "/dash/dom.js";

const gap = 8, headingHeight = 46, beyond = 300; // pixels

export const idOf = (picture) => `${picture.class}/${picture.name}`;

/**
 * @typedef {{ class: string, name: string, stamp: string, guess?: string, sure?: number, note?: string }} Picture
 * @typedef {{ key: string, title: string, class?: string, open?: boolean, pictures: Picture[] }} Section
 * @typedef {object} Draw
 * @property {(section: Section, shown: Picture[]) => Node[]} heading
 * @property {(picture: Picture) => Node[]} tile
 * @property {(section: Section) => number} rows how many of them are shown
 * @property {(width: number) => number} side the least width of a tile
 * @property {() => number} footer the room below its picture
 */

export class Grid {
  /** @type {Section[]} */ sections = [];
  /** @type {{ top: number, height: number, section?: Section, shown?: Picture[], first?: number, pictures?: Picture[] }[]} headings, and pictures */ rows = [];
  /** @type {{ picture: Picture, section: Section, shown: Picture[], row: number }[]} the pictures that are shown, in their order */ cells = [];
  /** @type {Map<number, HTMLElement>} by row */ mounted = new Map();
  /** @type {Map<string, Picture>} */ selected = new Map();
  cursor = 0;
  anchor = 0; // of a range

  /** @param {any} scroller @param {Draw} draw @param {() => void} changed is called when the selection or the pictures in sight may have */
  constructor(scroller, draw, changed) {
    this.scroller = scroller;
    this.body = scroller.firstElementChild;
    this.draw = draw;
    this.changed = changed;
    scroller.addEventListener("scroll", () => this.render(), { passive: true });
    scroller.addEventListener("click", (event) => this.click(event));
    scroller.addEventListener("pointerdown", () => scroller.classList.remove("keyboard"));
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

  // layout divides the pictures into rows.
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
        const row = { top, height: this.height, first: this.cells.length, pictures: shown.slice(at, at + this.columns) };
        for (const picture of row.pictures) this.cells.push({ picture, section, shown, row: this.rows.length });
        this.rows.push(row);
      }
    }
    const before = this.selected;
    this.selected = new Map(before.size ? this.cells.filter((c) => before.has(idOf(c.picture))).map((c) => [idOf(c.picture), c.picture]) : []);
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
    const { top, height, section, shown, first, pictures } = this.rows[number], row = make("div", { role: "row", "aria-rowindex": number + 1 });
    row.style.cssText = `transform: translateY(${top}px); height: ${height}px`;
    if (section) {
      row.className = "heading";
      row.append(make("div", { role: "rowheader" }, ...this.draw.heading(section, shown)));
    }
    pictures?.forEach((picture, i) => row.append(make("div", {
      role: "gridcell", className: "tile", id: `cell-${first + i}`, "data-cell": first + i, draggable: true, title: picture.name,
    }, ...this.draw.tile(picture))));
    for (const b of row.querySelectorAll("button")) b.tabIndex = -1; // each has its key
    return row;
  }

  // mark shows the selection and the cursor.
  mark() {
    this.scroller.removeAttribute("aria-activedescendant");
    for (const tile of this.body.querySelectorAll(".tile")) {
      const at = Number(tile.dataset.cell);
      tile.setAttribute("aria-selected", this.selected.has(idOf(this.cells[at].picture)));
      if (tile.classList.toggle("cursor", at === this.cursor)) this.scroller.setAttribute("aria-activedescendant", tile.id);
    }
    this.changed();
  }

  // inSight returns the pictures of which the user sees at least three quarters.
  inSight() {
    const { scrollTop, clientHeight } = this.scroller, most = 0.75 * this.height;
    return this.between(scrollTop + most, scrollTop + clientHeight - most).flatMap((number) => this.rows[number].pictures ?? []);
  }

  // chosen returns the selected pictures, or else the one under a visible cursor.
  chosen() {
    if (this.selected.size) return [...this.selected.values()];
    return this.scroller.classList.contains("keyboard") && this.cells.length ? [this.cells[this.cursor].picture] : [];
  }

  // select adds pictures to the selection, or takes them out.
  select(pictures, on = true) {
    for (const picture of pictures) if (on) this.selected.set(idOf(picture), picture); else this.selected.delete(idOf(picture));
    this.mark();
  }

  clear() { this.select([...this.selected.values()], false); }

  toggle(pictures) { this.select(pictures, !pictures.every((picture) => this.selected.has(idOf(picture)))); }

  cellOf(event) { return this.cells[event.target.closest?.(".tile")?.dataset.cell]; }

  click(event) {
    const tile = event.target.closest(".tile");
    if (tile && !event.target.closest("button")) this.moveTo(Number(tile.dataset.cell), event.shiftKey, true);
  }

  moveTo(at, extend, toggle) {
    if (!this.cells.length) return;
    this.cursor = Math.max(0, Math.min(at, this.cells.length - 1));
    if (!extend) this.anchor = this.cursor;
    const range = this.cells.slice(Math.min(this.anchor, this.cursor), Math.max(this.anchor, this.cursor) + 1).map((c) => c.picture);
    if (toggle && !extend) this.toggle(range); else this.select(extend ? range : []);
  }

  showCursor() {
    this.scroller.classList.add("keyboard");
    const row = this.rows[this.cells[this.cursor]?.row], { scrollTop, clientHeight } = this.scroller;
    if (row) this.scroller.scrollTop = Math.min(Math.max(scrollTop, row.top + row.height + gap - clientHeight), row.top - headingHeight);
    this.render();
  }

  // below returns the cell that is so many rows of pictures further down.
  below(rows) {
    const from = this.cells[this.cursor].row;
    let to = from;
    for (let at = from, left = Math.abs(rows); left && this.rows[at += Math.sign(rows)];) if (this.rows[at].pictures) { to = at; left--; }
    return this.rows[to].first + Math.min(this.cursor - this.rows[from].first, this.rows[to].pictures.length - 1);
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
