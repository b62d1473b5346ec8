// The keyboard.

import { fill, get, make } from "/dash/dom.js";
import { actions, grid, label, setZoom, undo } from "/studio/board.js";
import { order } from "/studio/side.js";

/** @type {[name: string, help: string, work?: (event: KeyboardEvent) => void][]} Those without work are the grid's own, and the digits. */
const keys = [
  ["← → ↑ ↓", "move; with Shift, select"],
  ["Space", "select the image"],
  ["1 … 0", "label with the class of that number"],
  ["Enter", "label by name", () => actions.name()],
  ["A", "accept the guesses: the selected ones, or all visible ones", () => actions.accept()],
  ["G", "select the group", () => grid.toggle(grid.cells[grid.cursor]?.shown ?? [])],
  ["E", "show all of the group, or fewer", () => actions.fold()],
  ["M", "more like this", actions.like],
  ["K", "keep as it is: my label is right", () => actions.keep()],
  ["U", "remove the label", actions.unlabel],
  ["Delete", "remove the image", () => actions.remove()],
  ["Escape", "clear the selection", () => grid.clear()],
  ["Z", "undo; with Shift, redo", (event) => undo(event.shiftKey)],
  ["N", "new class", () => get("class-name").focus()],
  ["/", "search by words", () => get("query").focus()],
  ["+", "larger images", () => setZoom(1)],
  ["-", "smaller images", () => setZoom(-1)],
  ["T", "train", () => get("go").click()],
  ["?", "this list", () => get("help").showModal()],
];
const anywhere = ["Z", "T", "?"]; // the others belong to the view Label

fill(get("key-list"), keys.flatMap(([key, what]) => [make("dt", {}, make("kbd", { text: key })), make("dd", { text: what })]));
get("keys").addEventListener("click", () => get("help").showModal());

function press(event) {
  const key = { Backspace: "Delete", "=": "+" }[event.key] ?? (event.key.length === 1 ? event.key.toUpperCase() : event.key), labelling = !get("label").hidden;
  if (event.target.matches("input:not([type=checkbox]), select")) {
    if (key === "Escape" && labelling) get("grid").focus();
    return false;
  }
  if (event.altKey || (event.ctrlKey || event.metaKey) && key !== "Z" || !labelling && !anywhere.includes(key)) return false;
  if ((key === "Enter" || key === " ") && event.target.matches("button, input, summary")) return false;
  if (grid.press(event)) return true;
  const name = /^\d$/.test(key) && order[(Number(key) + 9) % 10];
  const work = name ? () => label(grid.chosen(), () => name) : keys.find(([k]) => k === key)?.[2];
  if (!event.repeat || key === "Z") work?.(event);
  return Boolean(work);
}

addEventListener("keydown", (event) => { if (!document.querySelector("dialog[open]") && press(event)) event.preventDefault(); });
