// What differs between the tasks. The page as a whole is made for classes, and another task's module registers the parts that it does in its own way.
import { fill, get, make, say } from "/dash/dom.js";
import { state } from "/studio/state.js";

const parts = {};

export function register(task, part) { parts[task] = part; }

/** @returns {any} the part of the project's task, or undefined for classes */
export const part = () => parts[state?.task];

// askTask asks the question of a new project. With folders, the answer "folders" makes these the classes. "" is no answer.
export function askTask(folders = "", several = false) {
  const dialog = get("task");
  fill(get("task-folders"), !folders ? [] : [make("button", { value: "folders", className: several ? "main" : "", text: several ? "Use as classes" : "Yes, it is a class" })]);
  say(get("task-names"), !folders ? "" : several ? `Or are these folders your classes? ${folders}` : `Or do all these images show “${folders}”?`);
  dialog.returnValue = "";
  dialog.showModal();
  dialog.querySelector(several ? ".main" : ".answer").focus();
  return new Promise((done) => dialog.addEventListener("close", () => done(dialog.returnValue), { once: true }));
}
