// Small parts that all views use.

import { fill, get, make } from "/dash/dom.js";

/**
 * button makes one. key is shown as its shortcut.
 * @param {string} text
 * @param {(event: MouseEvent) => void} work
 * @param {Record<string, any>} [options]
 */
export function button(text, work, { key, ...attributes } = {}) {
  const b = make("button", { type: "button", text, ...attributes });
  if (key) b.append(make("kbd", { text: key, "aria-hidden": true }));
  b.addEventListener("click", work);
  return b;
}

// bar is a share as a length. Text next to it must give the number.
export function bar(share) {
  const filled = make("i");
  filled.style.width = 100 * share + "%";
  return make("div", { className: "progress" }, filled);
}

const drawn = new WeakMap();

// redraw refills an element only if what it shows has changed, so that polling takes away neither the focus nor a click.
export function redraw(element, shown, children) {
  const key = JSON.stringify(shown);
  if (drawn.get(element) === key) return;
  drawn.set(element, key);
  const focused = element.contains(document.activeElement) && document.activeElement.getAttribute("data-key");
  fill(element, children());
  if (focused) [...element.querySelectorAll("[data-key]")].find((e) => e.dataset.key === focused)?.focus();
}

let toastTimer = 0;

// toast shows a line for a few seconds.
export function toast(text, { failed = false, undo = null, images = [] } = {}) {
  const box = get("toast");
  box.className = failed ? "failed" : "";
  const once = () => { fill(box, []); undo(); }; // a second click would reach an earlier edit of the same title
  fill(box, [...images, make("span", { text }), ...undo ? [button("Undo", once, { className: "small" })] : []]);
  clearTimeout(toastTimer);
  toastTimer = setTimeout(() => fill(box, []), failed ? 10_000 : 4000);
}
