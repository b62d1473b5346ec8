// The keyboard.

import { fill, get, make } from "/dash/dom.js";
import { actions, grid, label, setZoom, undo } from "/studio/board.js";
import { classOf, typesName } from "/studio/labels.js";
import { part } from "/studio/task.js";

/** @type {[name: string, help: string, work?: (event: KeyboardEvent) => void][]} Those without work are the grid's own, the digits and the letters. */
const keys = [
  ["← → ↑ ↓", "move; with Shift, select"],
  ["Space", "select the image"],
  ["1 … 0", "label with the class of that number"],
  ["A … Z", "label by name"],
  ["Enter", "likewise, for a name that starts with a digit", () => actions.name()],
  ["Alt+O", "open the image, as a double click does", () => actions.view()],
  ["Alt+A", "accept the guesses: the selected ones, or all visible ones", () => actions.accept()],
  ["Alt+G", "select the group", () => grid.toggle(grid.cells[grid.cursor]?.shown ?? [])],
  ["Alt+X", "show all of the group, or fewer", () => actions.fold()],
  ["Alt+M", "more like this", actions.like],
  ["Alt+K", "keep as it is: my label is right", () => actions.keep()],
  ["Alt+U", "remove the label", actions.unlabel],
  ["Delete", "remove the image", () => actions.remove()],
  ["Escape", "clear the selection", () => grid.clear()],
  ["Ctrl+Z", "undo; with Shift, redo", (event) => undo(event.shiftKey)],
  ["Alt+N", "new class", () => get("class-name").focus()],
  ["/", "search by words", () => get("query").focus()],
  ["+", "larger images", () => setZoom(1)],
  ["-", "smaller images", () => setZoom(-1)],
  ["Alt+T", "train", () => get("go").click()],
  ["?", "this list", help],
];
const anywhere = ["Ctrl+Z", "Alt+T", "?"]; // the others belong to the view Label

function help() {
  const listed = part() ? [...part().keys, ...keys.filter(([key]) => anywhere.includes(key))] : keys;
  fill(get("key-list"), listed.flatMap(([key, what]) => [make("dt", {}, make("kbd", { text: key })), make("dd", { text: what })]));
  get("help").showModal();
}
get("keys").addEventListener("click", help);

// nameOf names a key as the list does. With a Mac's Option key, or another alphabet, a letter is known only by its place.
function nameOf({ key, code, altKey, ctrlKey, metaKey }) {
  const held = (ctrlKey || metaKey ? "Ctrl+" : "") + (altKey ? "Alt+" : "");
  if (!held) return { Backspace: "Delete", "=": "+" }[key] ?? key;
  return held + (/^[a-z]$/i.test(key) ? key.toUpperCase() : code.replace("Key", ""));
}

// digit labels what is chosen. The cursor then shows which image the next digit gets.
function digit(name) {
  label(grid.chosen(), () => name);
  grid.showCursor();
}

function press(event) {
  const key = nameOf(event), labelling = !get("label").hidden;
  if (event.target.matches("input:not([type=checkbox], [type=range]), select")) {
    if (key === "Escape" && event.target === get("as")) get("as").value = "";
    if (key === "Escape" && labelling) for (const id of ["grid", "review", "canvas"]) get(id).focus(); // only the visible one takes the focus
    return false;
  }
  const operates = { "Enter": "button, summary", " ": "button, input, summary" }[key];
  if (!labelling && !anywhere.includes(key) || operates && event.target.matches(operates)) return false;
  if (part() && !anywhere.includes(key)) return part().press(key === " " ? "Space" : key, event);
  const name = /^\d$/.test(key) && classOf(key), work = name ? () => digit(name) : keys.find(([k]) => k === key)?.[2];
  if (!work && typesName(event)) actions.name(); // the letter then lands in that field
  if (!work) return grid.press({ key, shiftKey: event.shiftKey });
  if (!event.repeat || key === "Ctrl+Z") work(event);
  return true;
}

addEventListener("keydown", (event) => { if (!document.querySelector("dialog[open]") && press(event)) event.preventDefault(); });
