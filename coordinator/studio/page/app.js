// The page of pupil studio: three views of one project.

import { bytes, get, say } from "/dash/dom.js";
import * as theme from "/dash/theme.js";
import { enter } from "/studio/api.js";
import { choice } from "/studio/ask.js";
import { arrange, open, outdate, query, undo } from "/studio/board.js";
import "/studio/boxes.js";
import "/studio/exports.js";
import "/studio/keys.js";
import "/studio/news.js";
import "/studio/result.js";
import { add, useWords } from "/studio/side.js";
import { act, refresh, watch, whenLost } from "/studio/state.js";
import { askTask } from "/studio/task.js";
import "/studio/training.js";
import { chosen, droppable, remind, unpacking } from "/studio/upload.js";
import "/studio/use.js";
import { showMenu, showView } from "/studio/views.js";

whenLost((error) => {
  get("lost").hidden = !error;
  if (error) outdate();
  if (error?.status === 401) get("studio").hidden = true;
  say(get("lost"), !error ? "" : error.status === 401 ? `Nothing is shown: ${error.message}.` : error.status ? error.message :
    "Pupil is not responding. If it has stopped, start the studio again: this page then continues by itself.");
});

watch(({ folder, limits, cluster, album, unpacking: archives }) => {
  unpacking(archives ?? [], get("studio").hidden);
  get("studio").hidden = false;
  say(get("folder"), folder.split(/[\\/]/).at(-1));
  get("folder").title = folder;
  const { name, download } = album.teacher;
  say(get("limits"), `Images of up to ${bytes(limits.picture)}; zip and tar archives and Teachable Machine projects of up to ${bytes(limits.archive)}. ` +
    (cluster ? `For training they are sent to the cluster at ${cluster}.` : "They stay on this machine.") +
    (download ? ` The teacher, ${name}, is downloaded once: ${download} MB.` : ""));
});

// An archive says only once it is unpacked whether it has labels.
let asked = false;
watch(async ({ task, album, unpacking: archives }) => {
  if (task || asked || !album.pictures || archives?.some((u) => !u.over)) return;
  asked = true;
  await act("/task", await askTask() || "classes");
});

const addHere = (files) => add(files, query.class);
for (const kind of ["folder", "files"]) {
  get(`pick-${kind}`).addEventListener("click", () => get(`choose-${kind}`).click());
  get(`choose-${kind}`).addEventListener("change", () => addHere(chosen(get(`choose-${kind}`))));
}
get("add").addEventListener("click", async () => {
  const kind = await choice(query.class ? `Add images to ${query.class}` : "Add images", "You can also drop them on the page, or on a class.", { folder: "A folder", files: "Files" });
  if (kind) get(`choose-${kind}`).click();
});
droppable(get("label"), addHere);
// The second click of a double click would act on images that the first has only just brought into sight. The system joins clicks up to half a second apart,
// and a person who labels image after image clicks that fast on purpose. So only buttons that act on many images go by the system, and those that step
// through something may always repeat.
const repeatable = "#undo, #redo, #viewer-back, #viewer-next, #viewer-undo, #draw-back, #draw-next, #zoom-in, #zoom-out";
const doubleClick = 300; // milliseconds
let clicked = 0;
addEventListener("click", (event) => {
  const pressed = event.target instanceof Element && event.target.closest(`button:not(${repeatable})`), quick = event.timeStamp - clicked < doubleClick;
  if (event.detail) clicked = event.timeStamp;
  if (event.detail < 2 || !pressed || !quick && !pressed.hasAttribute("data-many")) return;
  event.preventDefault();
  event.stopPropagation();
}, { capture: true });
for (const kind of ["dragover", "drop"]) addEventListener(kind, (event) => event.preventDefault()); // a miss must not leave the page

get("search").addEventListener("submit", async (event) => {
  event.preventDefault();
  const text = get("query").value.trim();
  if (!text) open(); else if (await useWords()) open({ show: "search", text });
});
for (const show of ["groups", "guesses"]) get(`by-${show}`).addEventListener("click", () => arrange(show));
get("undo").addEventListener("click", () => undo());
get("redo").addEventListener("click", () => undo(true));
document.addEventListener("board", () => { showView("label"); showMenu(false); });

theme.watch(() => {});
showView("label");
addEventListener("hashchange", () => enter().then(refresh)); // a new address in the same tab does not reload the page
await enter();
remind();
refresh();
