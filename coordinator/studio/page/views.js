// Which of the three views is shown, and on a narrow screen the sidebar.

import { get } from "/dash/dom.js";
import { remember } from "/studio/place.js";

const views = ["label", "train", "use"];

export function showView(shown) {
  for (const view of views) {
    get(view).hidden = view !== shown;
    get(`to-${view}`).setAttribute("aria-current", view === shown ? "page" : "false");
  }
  document.dispatchEvent(new Event("view"));
}

const resumed = remember("view", () => views.find((view) => !get(view).hidden));

// resumeView shows the view that was open before a reload.
export const resumeView = () => showView(resumed);

export function showMenu(shown) {
  get("side").classList.toggle("open", shown);
  get("menu").setAttribute("aria-expanded", shown);
}

for (const view of views) get(`to-${view}`).addEventListener("click", () => { showView(view); showMenu(false); });
get("menu").addEventListener("click", () => showMenu(!get("side").classList.contains("open")));
document.querySelector("main").addEventListener("pointerdown", () => showMenu(false));
