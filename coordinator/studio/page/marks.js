// Boxes over an image. A box has a class, a score if it is a guess, and its edges as fractions of the image.
import { make } from "/dash/dom.js";
import { state } from "/studio/state.js";
import { percent } from "/studio/words.js";

const colours = ["#22d3ee", "#ffd60a", "#ff7ab8", "#6ef08a", "#ff9f45", "#c3a6ff", "#8fb8ff", "#d9f060", "#ff8f85", "#7ff0d8"]; // all take dark text

export const colourOf = (name) => colours[state.order.indexOf(name) % colours.length] ?? "#c9d1da";

export function place(element, [left, top, right, bottom]) {
  Object.assign(element.style, { left: 100 * left + "%", top: 100 * top + "%", width: 100 * (right - left) + "%", height: 100 * (bottom - top) + "%" });
  element.classList.toggle("at-top", top < 0.05);
}

export const captionOf = (b) => (b.score ? `${b.class} ${percent(b.score)}` : b.class);

export function mark(b, caption = "", className = "") {
  const element = make("span", { className: `mark ${className}` }, caption && make("b", { text: caption }));
  element.style.setProperty("--colour", colourOf(b.class));
  place(element, b.box);
  return element;
}

// marked returns an image, whole, with some marks on it.
export function marked(img, marks) {
  const sheet = make("span", { className: "marked" }, img, ...marks);
  img.addEventListener("load", () => sheet.style.setProperty("--aspect", String(img.naturalWidth / img.naturalHeight)));
  return make("span", { className: "framed" }, sheet);
}

export function swatch(name) {
  const element = make("i", { className: "swatch" });
  element.style.background = colourOf(name);
  return element;
}

export function countsOf({ boxes = [] }) {
  const counts = new Map();
  for (const b of boxes) counts.set(b.class, (counts.get(b.class) ?? 0) + 1);
  return [...counts].sort((a, b) => b[1] - a[1]);
}

export const summary = (a) => countsOf(a).map(([name, n]) => `${n} ${name}`).join(", ") || "Nothing found";
