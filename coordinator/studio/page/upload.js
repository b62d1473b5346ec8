// Uploads files, large ones in parts. What the studio already has is not sent again, so an interrupted upload resumes when the same files are dropped.

import { bytes, fill, get, make, say, whole } from "/dash/dom.js";
import { post, Refused, sha256, tell } from "/studio/api.js";
import { choice } from "/studio/ask.js";
import { bundle } from "/studio/bundle.js";
import { plainly, reason } from "/studio/messages.js";
import { refresh, state, unsorted } from "/studio/state.js";
import { askTask, part as taskPart } from "/studio/task.js";
import { button, toast } from "/studio/widgets.js";
import { count } from "/studio/words.js";

const part = 8 << 20, edge = 1 << 20, batch = 100, atOnce = 6;
const unfinished = "pupil-unfinished";
const noClass = /^(images?|imgs?|pictures?|pics|photos?|data(set)?|train(ing)?|dcim|downloads|desktop|new folder|untitled folder)$/i; // names of folders
let under = 0; // uploads

// dropped lists the files of a drop, with those in folders.
async function dropped(transfer) {
  const files = [];
  const walk = async (entry, path) => {
    if (entry.isFile) {
      files.push({ path: path + entry.name, file: await new Promise((done, fail) => entry.file(done, fail)) });
      return;
    }
    const reader = entry.createReader();
    for (;;) {
      const some = await new Promise((done, fail) => reader.readEntries(done, fail));
      if (!some.length) return;
      for (const e of some) await walk(e, `${path}${entry.name}/`);
    }
  };
  const entries = [...transfer.items].filter((i) => i.kind === "file").map((i) => i.webkitGetAsEntry?.() ?? i.getAsFile());
  for (const e of entries) {
    if (e instanceof File) files.push({ path: e.name, file: e });
    else if (e) await walk(e, "");
  }
  return files;
}

// chosen lists the files of an input, which is then free for the same ones.
export function chosen(input) {
  const files = [...input.files].map((file) => ({ path: file.webkitRelativePath || file.name, file }));
  input.value = "";
  return files;
}

// markOf is what the studio knows a file by, besides its name and size.
const markOf = (file) => sha256(new Blob([file.slice(0, edge), file.slice(Math.max(0, file.size - edge))]));

const pause = (ms) => new Promise((done) => setTimeout(done, ms));

// patiently tries again what fails because a connection breaks, or because a part of the same file is still under way.
async function patiently(work) {
  for (let failed = 1; ; failed++) {
    try {
      return await work();
    } catch (error) {
      if (error instanceof Refused && error.status !== 409 || failed > 30) throw error;
      await pause(Math.min(5000, 200 * failed));
    }
  }
}

// send brings what is missing of a file, and returns how it went.
async function send(file, upload, here, moved) {
  const address = "/receive?" + new URLSearchParams({ upload: JSON.stringify(upload) });
  while (!here.done) {
    if (here.refused) throw new Error(here.refused);
    moved(here.have);
    let broken = false;
    here = await patiently(async () => {
      if (broken) [here] = await tell("/arrived", [upload]);
      broken = true;
      return here.done ? here : post(`${address}&offset=${here.have}`, file.slice(here.have, here.have + part));
    });
  }
  return here;
}

// some brings a part of the files: what is here of them is asked for at once.
async function some(files, report) {
  const left = (f, error) => { report.left(f.path, error.message); report.done++; report.show(); };
  const readable = [];
  for (const f of files) {
    const { name, archive, heap, fallback, class: of } = f.planned;
    try {
      readable.push({ ...f, upload: { class: of, name, archive, heap, fallback, refused: "", size: f.file.size, mark: await markOf(f.file) } });
    } catch (error) { left(f, error); }
  }
  const here = await patiently(() => tell("/arrived", readable.map((f) => f.upload)));
  let next = 0;
  const work = async () => {
    while (next < readable.length) {
      const i = next++, f = readable[i];
      try {
        report.took(await send(f.file, f.upload, here[i], (have) => report.part(f.file, have)), f.planned);
        report.show();
      } catch (error) { left(f, error); }
    }
  };
  await Promise.all(Array.from({ length: atOnce }, work));
}

// joinsClass asks before files that may have classes of their own join one class. It returns "yes", "no", or "" if the user cancels. Only the studio can
// look into an archive, so with "unless" that decides.
async function joinsClass(paths, to) {
  const planned = await tell("/plan", { paths, class: "" }), folders = [...new Set(planned.map((p) => p.class))].filter(Boolean);
  const packed = planned.some((p) => p.archive) || await tell("/labelled", paths);
  if (!packed && folders.length < 2 && !folders.some((name) => name !== to && state.order.includes(name))) return "yes";
  const detail = packed ? "They may come with classes of their own." : `Their folders are ${listed(folders)}.`;
  const usual = packed ? { unless: "Yes, unless they have classes" } : { no: "No, the folders are classes" };
  return choice(`Do all these images show “${to}”?`, detail, { ...usual, yes: `Yes, add all to ${to}` });
}

const listed = (names) => names.slice(0, 8).join(", ") + (names.length > 8 ? ` and ${whole(names.length - 8)} more` : "");

// plan says what becomes of files. Folders may be classes, or just the days on which the images were taken, so the user is asked. null: cancelled.
// fallback is the class of those that have none.
async function plan(paths, to, asked = false, fallback = "") {
  const planned = await tell("/plan", { paths, class: to });
  let classes = [...new Set(planned.map((p) => p.class))].filter((name) => name && name !== unsorted);
  if (!to && classes.length === 1 && noClass.test(classes[0])) {
    classes = [];
    for (const p of planned) p.class &&= unsorted;
  }
  const some = listed(classes);
  if (!to && !state.album.pictures && !state.classes.length && !state.shown && planned.some((p) => p.name && !p.archive)) {
    const answer = await askTask(some, classes.length > 1);
    if (!answer) return null;
    const named = get("task-folders").checked;
    await tell("/task", answer);
    await refresh();
    if (named && taskPart()) for (const name of classes.sort()) await tell("/classes/add", { name }).catch((error) => toast(error.message, { failed: true }));
    if ((!named || taskPart()) && classes.length > 1) return plan(paths, unsorted);
    if (!named) for (const p of planned) p.class = unsorted;
  } else if (!to && !asked && classes.length && !taskPart()) {
    const yes = { yes: "Yes, it is a class" }, no = { no: "No, add as unsorted" }, likely = state.order.includes(some) || !state.album.unsorted;
    const answer = await (classes.length > 1 ? choice("Are these folders your classes?", some, { yes: "Use as classes", no: "Add as unsorted" }) :
      choice(`Do all these images show “${some}”?`, "That is the name of their folder.", likely ? { ...yes, ...no } : { ...no, ...yes }));
    if (!answer) return null;
    if (answer === "no" && classes.length > 1) return plan(paths, unsorted); // the folders become part of the names
    if (answer === "no") for (const p of planned) p.class = unsorted;
  }
  return planned.map((p) => (p.archive ? { ...p, heap: true, fallback } : { ...p, class: p.class || fallback || unsorted }));
}

// bring takes files into a class, or for "" into those that their folders name.
export async function bring(files, to = "", quiet = false) {
  if (taskPart()) to = "";
  const joins = to && to !== unsorted && !quiet && files.length ? await joinsClass(files.map((f) => f.path), to) : "yes";
  if (!joins) return;
  const fallback = joins === "unless" ? to : "";
  if (joins !== "yes") to = "";
  if (!to && await tell("/labelled", files.map((f) => f.path))) files = [bundle(files)];
  const planned = files.length && await plan(files.map((f) => f.path), to, joins !== "yes", fallback);
  if (!planned) return;
  if (!quiet) for (const old of get("uploads").querySelectorAll(".over-and-done")) old.remove();
  const all = files.map((f, i) => ({ ...f, planned: planned[i] }));
  const report = new Report(quiet);
  for (const f of all) if (f.planned.refused) report.left(f.path, f.planned.refused);
  const rest = all.filter((f) => f.planned.name);
  report.total = rest.length;
  report.show();
  under++;
  try {
    await navigator.locks.request(unfinished, { mode: "shared" }, async () => {
      while (rest.length) await some(rest.splice(0, batch), report);
    });
  } finally {
    under--;
  }
  report.end();
}

// outcome says what has become of some images.
const outcome = ({ added = 0, labelled = 0, known = 0, disputed = 0 }) => [
  added && `${count(added, "image")} added`, labelled && `${count(labelled, "unsorted image")} labelled`, known && `${whole(known)} already here`,
  disputed && `${whole(disputed)} already here in another class, and left there`,
].filter(Boolean);

// Report shows how far an upload is, and what came of it.
class Report {
  total = 0;
  done = 0;
  fates = {}; // the number of images with each
  archives = 0;
  out = []; // paths, each with a reason

  constructor(quiet) {
    this.quiet = quiet;
    this.text = make("p", { role: "status" });
    this.bar = make("div", { className: "progress", role: "progressbar", "aria-label": "Upload", "aria-valuemin": 0 }, make("i"));
    this.list = make("details", {}, make("summary"), make("ul"));
    this.list.hidden = true;
    this.element = notice(this.text, this.bar, this.list);
    if (!quiet) get("uploads").prepend(this.element);
  }

  part(file, have) {
    if (file.size > part) say(this.text, `${file.name}: ${bytes(have)} of ${bytes(file.size)}`);
  }

  took(here, planned) {
    this.done++;
    if (planned.archive) this.archives++;
    else this.fates[here.fate] = (this.fates[here.fate] ?? 0) + 1;
  }

  left(path, why) { this.out.push([path, why]); }

  show() {
    if (this.quiet) return;
    localStorage.setItem(unfinished, String(this.total - this.done));
    this.bar.querySelector("i").style.width = (100 * this.done) / Math.max(1, this.total) + "%";
    this.bar.setAttribute("aria-valuemax", String(this.total));
    this.bar.setAttribute("aria-valuenow", String(this.done));
    say(this.text, `${whole(this.done)} of ${count(this.total, "file")} added. You can start labelling; keep this page open.`);
  }

  end() {
    localStorage.removeItem(unfinished);
    this.bar.hidden = true;
    const parts = outcome(this.fates);
    if (this.out.length) parts.push(`${count(this.out.length, "file")} left out`);
    if (!parts.length && !this.archives) parts.push("No images were found");
    say(this.text, parts.join(", ") + ".");
    leftOut(this.list, this.out);
    this.element.classList.add("over-and-done");
    if (this.out.length) { get("uploads").prepend(this.element); return; }
    this.element.remove();
    if (parts.length && !this.quiet) toast(this.text.textContent);
  }
}

// notice is a box above the images, which the user can close.
function notice(...children) {
  const box = make("div", { className: "report" }, ...children);
  box.append(button("×", () => box.remove(), { className: "plain icon", "aria-label": "Close" }));
  return box;
}

const archives = [];

// unpacking shows the archives that were uploaded.
export function unpacking(list, first) {
  list.forEach((u, i) => {
    if (!archives[i]) {
      archives[i] = { text: make("p", { role: "status" }), left: make("details", {}, make("summary"), make("ul")), over: first && u.over };
      if (!archives[i].over) get("uploads").prepend(notice(archives[i].text, archives[i].left));
    }
    const { text, left, over } = archives[i];
    if (over) return;
    archives[i].over = u.over;
    text.className = u.error ? "error" : "";
    const name = u.name.replace(/\.tar$/, ""); // which the page may have added
    const line = u.error ? `${name}: ${reason(u.error)}` : u.over ? `${name}: ${outcome(u.fates).join(", ") || "no images"}.` :
      `Unpacking ${name}${u.total ? `: ${whole(u.done)} of ${count(u.total, "image")}` : " …"}`;
    fill(text, line.split("`").map((piece, i) => (i % 2 ? make("code", { text: piece }) : piece)));
    leftOut(left, u.over ? [...u.left_out.map((l) => [l.picture, l.reason]), ...u.notes.map((n) => [u.name, n])] : []);
  });
}

// droppable lets an element take files.
export function droppable(element, take) {
  const files = (event) => event.dataTransfer.types.includes("Files");
  element.addEventListener("dragover", (event) => element.classList.toggle("over", files(event)));
  element.addEventListener("dragleave", () => element.classList.remove("over"));
  element.addEventListener("drop", async (event) => {
    element.classList.remove("over");
    if (files(event)) take(await dropped(event.dataTransfer));
  });
}

// leftOut lists files and why they were not taken.
function leftOut(details, list) {
  const most = 200;
  details.hidden = !list.length;
  say(details.firstChild, "What was left out, and why");
  const rows = list.slice(0, most).map(([path, why]) => make("li", {}, make("b", { text: path }), ": " + (plainly(why) || why)));
  if (list.length > most) rows.push(make("li", { text: `and ${whole(list.length - most)} more` }));
  fill(details.lastChild, rows);
}

// remind reports an upload that a closed page has broken off. One that another tab is still making holds the lock.
export function remind() {
  navigator.locks.request(unfinished, { ifAvailable: true }, (lock) => {
    const missing = Number(localStorage.getItem(unfinished));
    if (!lock || !(missing > 0)) return;
    localStorage.removeItem(unfinished);
    const box = notice(make("p", { text: `An upload was interrupted, with ${count(missing, "file")} to go. Drop the same folder again: only those are sent.` }));
    box.classList.add("over-and-done");
    get("uploads").prepend(box);
  });
}

addEventListener("beforeunload", (event) => { if (under) event.preventDefault(); });
