// What the grid and the viewer share: the digits of the classes, and how labels are sent.

import { choice } from "/studio/ask.js";
import { state } from "/studio/state.js";
import { button } from "/studio/widgets.js";

export const digitOf = (place) => (place < 10 ? String((place + 1) % 10) : "");
export const classOf = (digit) => state.order[(Number(digit) + 9) % 10];

// chips returns a button for each of the first classes.
export const chips = (give) => state.order.slice(0, 40).flatMap((name, i) => (name ? button(name, () => give(name), { className: "small", tabindex: -1, key: digitOf(i) }) : []));

// typesName reports whether a key begins a class's name: a letter of any script, an accent, or an input method. None of these is ever a shortcut.
export const typesName = (event) => /^(\p{L}|Dead|Process)$/u.test(event.key) && (event.getModifierState("AltGraph") || !(event.ctrlKey || event.metaKey || event.altKey));

// meant asks before a single letter becomes a class, since it is usually a slip of the hand. Where a class has such a name already, it does not ask.
export async function meant(name) {
  const letter = (text) => /^\p{LC}$/u.test(text);
  return !letter(name) || state.order.some(letter) || await choice(`Add a class called “${name}”?`, "", { no: "No", yes: "Add it" }) === "yes";
}

/** labelling returns the request that gives each image the class that to() returns. @returns {[path: string, body: any]} */
export function labelling(images, to) {
  if (images.every((p) => p.test)) return ["/test/label", Object.fromEntries(images.map((p) => [p.test, to(p)]))];
  return ["/label", images.map((p) => ({ class: p.class, name: p.name, to: to(p), guess: p.guess ?? "" }))];
}
