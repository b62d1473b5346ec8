// What differs between the tasks. The page as a whole is made for classes, and another task's module registers the parts that it does in its own way.
import { get, say } from "/dash/dom.js";
import { state } from "/studio/state.js";

const parts = {};

export function register(task, part) { parts[task] = part; }

/** @returns {any} the part of the project's task, or undefined for classes */
export const part = () => parts[state?.task];

// askTask asks the question of a new project; "" is no answer. It also offers to take the names of some folders as classes, which is the default for several.
export function askTask(folders = "", several = false) {
  const dialog = get("task");
  get("task-folders").parentElement.hidden = !folders;
  get("task-folders").checked = several;
  say(get("task-names"), several ? `The folders are my classes: ${folders}` : `The folder is a class: ${folders}`);
  dialog.returnValue = "";
  dialog.showModal();
  return new Promise((done) => dialog.addEventListener("close", () => done(dialog.returnValue), { once: true }));
}
