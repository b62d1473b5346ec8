// Brings files to the studio: one after the other, and large ones in parts. What is there already is not sent again, so one that was broken off goes on
// when the same files are dropped again.

import { bytes, fill, get, make, say, whole } from "/dash/dom.js";
import { post, Refused, tell } from "/studio/api.js";
import { question } from "/studio/ask.js";

const part = 8 << 20, edge = 1 << 20, batch = 100, atOnce = 6;
const unfinished = "pupil-unfinished";
let under = 0; // uploads

// dropped lists the files of a drop, with those in folders.
export async function dropped(transfer) {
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

// markOf is what the studio knows a file by, beside its name and size.
async function markOf(file) {
  const ends = new Blob([file.slice(0, edge), file.slice(Math.max(0, file.size - edge))]);
  const sum = new Uint8Array(await crypto.subtle.digest("SHA-256", await ends.arrayBuffer()));
  return Array.from(sum, (b) => b.toString(16).padStart(2, "0")).join("");
}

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
    const { name, archive, class: of } = f.planned;
    try {
      readable.push({ ...f, upload: { class: of, name, archive, refused: "", size: f.file.size, mark: await markOf(f.file) } });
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

// bring takes files into a class, or for "" into those that their folders name. It returns the classes that have got pictures.
export async function bring(files, to = "", quiet = false) {
  if (!files.length) return [];
  const planned = await tell("/plan", { paths: files.map((f) => f.path), class: to });
  const loose = planned.filter((p) => p.name && !p.class && !p.archive).length;
  if (loose) {
    const name = await question(loose === 1 ? "What does this picture show?" : `What do these ${whole(loose)} pictures show?`);
    if (!name) return [];
    const real = await tell("/classes/add", { name });
    for (const p of planned) if (p.name && !p.class && !p.archive) p.class = real;
  }
  const all = files.map((f, i) => ({ ...f, planned: planned[i] }));
  const report = new Report(quiet);
  for (const f of all) if (f.planned.refused) report.left(f.path, f.planned.refused);
  const rest = all.filter((f) => f.planned.name);
  report.total = rest.length;
  report.show();
  under++;
  try {
    while (rest.length) await some(rest.splice(0, batch), report);
  } finally {
    under--;
  }
  report.end();
  return [...report.classes];
}

// Report shows how far an upload is, and what came of it.
class Report {
  constructor(quiet) {
    Object.assign(this, { total: 0, done: 0, taken: 0, known: 0, archives: 0, out: [], classes: new Set(), quiet });
    this.text = make("p", { role: "status" });
    this.bar = make("div", { className: "progress", role: "progressbar", "aria-label": "Pictures on their way", "aria-valuemin": 0 }, make("i"));
    this.list = make("details", {}, make("summary"), make("ul"));
    this.list.hidden = true;
    this.element = make("div", { className: "report" }, this.text, this.bar, this.list);
    if (!quiet) get("uploads").prepend(this.element);
  }

  part(file, have) {
    if (file.size > part) say(this.text, `${file.name}: ${bytes(have)} of ${bytes(file.size)}`);
  }

  took(here, planned) {
    this.done++;
    if (planned.archive) this.archives++;
    else if (here.known) this.known++;
    else { this.taken++; this.classes.add(planned.class); }
  }

  left(path, reason) { this.out.push([path, reason]); }

  show() {
    if (this.quiet) return;
    localStorage.setItem(unfinished, this.total - this.done);
    this.bar.firstChild.style.width = (100 * this.done) / Math.max(1, this.total) + "%";
    this.bar.setAttribute("aria-valuemax", this.total);
    this.bar.setAttribute("aria-valuenow", this.done);
    say(this.text, `${whole(this.done)} of ${whole(this.total)} ${this.total === 1 ? "file is" : "files are"} here. Keep this page open until all are.`);
  }

  end() {
    localStorage.removeItem(unfinished);
    this.bar.hidden = true;
    const parts = [];
    if (this.taken) parts.push(`${whole(this.taken)} ${this.taken === 1 ? "picture was" : "pictures were"} taken`);
    if (this.known) parts.push(`${whole(this.known)} ${this.known === 1 ? "was" : "were"} here already`);
    if (this.out.length) parts.push(`${whole(this.out.length)} ${this.out.length === 1 ? "file was" : "files were"} left out`);
    if (!parts.length && !this.archives) parts.push("There was no picture in it");
    say(this.text, parts.length ? parts.join(", ") + "." : "");
    leftOut(this.list, this.out);
    if (this.quiet && this.out.length) get("uploads").prepend(this.element);
    if (!this.text.textContent) this.element.remove();
  }
}

// leftOut lists files and why they were not taken.
export function leftOut(details, list) {
  const most = 200;
  details.hidden = !list.length;
  say(details.firstChild, "What was left out, and why");
  const rows = list.slice(0, most).map(([path, reason]) => make("li", {}, make("b", { text: path }), ": " + reason));
  if (list.length > most) rows.push(make("li", { text: `and ${whole(list.length - most)} more` }));
  fill(details.lastChild, rows);
}

// remind tells of an upload that a closed page has broken off.
export function remind() {
  const missing = Number(localStorage.getItem(unfinished));
  localStorage.removeItem(unfinished);
  if (missing > 0) {
    get("uploads").prepend(make("p", { className: "note", text: `An upload was broken off, and ${whole(missing)} ${missing === 1 ? "file is" : "files are"} missing. Drop the same folder again: only those are sent.` }));
  }
}

addEventListener("beforeunload", (event) => { if (under) event.preventDefault(); });
