// The view Label of a project with boxes: one image in the editor, and its neighbours in a strip. Until an image is accepted, the user's changes are a
// draft, which the browser keeps.
import { get, make, say, whole } from "/dash/dom.js";
import { load, tell } from "/studio/api.js";
import { choice, question } from "/studio/ask.js";
import { boards, change, open, query } from "/studio/board.js";
import { Editor } from "/studio/editor.js";
import { idOf } from "/studio/grid.js";
import { classOf, digitOf, typesName } from "/studio/labels.js";
import { mark, marked, swatch } from "/studio/marks.js";
import { addClasses } from "/studio/side.js";
import { refresh, state } from "/studio/state.js";
import { thumb } from "/studio/thumbs.js";
import { button, redraw, toast } from "/studio/widgets.js";
import { capital, count } from "/studio/words.js";

const behind = 2, ahead = 30; // images of the strip
let list = [], at = 0, shown = new Map(); // the board's images, the open one's place, and what the studio says of those in the strip
let image = null; // the one in the editor
let pen = "", earlier = [], accepted = null; // the class of new boxes; the open image's drafts before this one; the last image that was accepted, with its boxes
let queue = Promise.resolve(), waiting = 0;

const draftKey = (p) => `pupil-draft ${idOf(p)} ${p.stamp}`;
const draftOf = (p) => JSON.parse(localStorage.getItem(draftKey(p)));
const keepDraft = (p, draft) => (draft ? localStorage.setItem(draftKey(p), JSON.stringify(draft)) : localStorage.removeItem(draftKey(p)));
const boxesOf = (p) => draftOf(p)?.boxes ?? p.boxes;
const penOf = () => (state.order.includes(pen) ? pen : state.order[0] ?? "");
const looking = () => image.pending && !draftOf(image);

const editor = new Editor(get("canvas"), { edited, drawn, selected: drawBar, pen: penOf });

// inTurn runs one request after the other, so that none goes by an outdated version.
function inTurn(work) {
  waiting++;
  queue = queue.then(work).catch((error) => toast(capital(error.message), { failed: true })).finally(() => {
    get("draw").ariaBusy = --waiting > 0;
  });
  get("draw").ariaBusy = true;
  return queue;
}

// fetchList keeps an image open, also if it has left the board meanwhile. Without one it opens the first.
async function fetchList(wanted) {
  list = await tell("/boxes/list", query);
  const found = wanted ? list.findIndex((p) => idOf(p) === idOf(wanted)) : 0;
  at = found < 0 ? Math.min(at, list.length) : found;
  if (found < 0) list.splice(at, 0, wanted);
  await fetchStrip();
}

async function fetchStrip() {
  const strip = list.slice(Math.max(0, at - behind), at + ahead).map((p) => ({ class: p.class, name: p.name }));
  shown = new Map((await tell("/boxes/show", strip.toSorted((a, b) => Number(idOf(b) === idOf(list[at])) - Number(idOf(a) === idOf(list[at]))))).map((p) => [idOf(p), p]));
  const now = list[at] && shown.get(idOf(list[at]));
  if (list[at] && !now) return fetchList(list[at + 1]); // it is gone
  const other = !now || !image || draftKey(now) !== draftKey(image);
  if (other) {
    const answer = now && await load("/thumbnail", { class: now.class, name: now.name, large: 1 }).catch((error) => { now.broken = error.message; });
    editor.open(answer ? URL.createObjectURL(await answer.blob()) : "", now?.name);
    earlier = [];
  } else {
    now.broken = image.broken;
  }
  if (other || !editor.gesture && (!editor.busy || now.version !== image.version)) {
    image = now;
    editor.show(now ? boxesOf(now) : []);
  }
  draw();
}

// reload follows the project, or with fresh starts on another board.
export const reload = (fresh) => inTurn(async () => {
  await fetchList(fresh ? query.at : image);
  if (fresh && !document.activeElement?.matches("input")) get("canvas").focus({ preventScroll: true }); // so that Enter accepts
});

// follow shows new guesses. They also change the order of "Label next".
export const follow = () => inTurn(() => (query.show === "next" ? fetchList(image) : fetchStrip()));

const go = (to) => inTurn(() => {
  at = Math.max(0, Math.min(list.length - 1, to()));
  return fetchStrip();
});

// save stores an image's boxes, or for null takes its annotation away. It reports whether it has.
async function save(p, boxes) {
  const draft = draftOf(p), request = (version) => tell("/boxes/save", { class: p.class, name: p.name, version, boxes });
  const version = await request(draft?.version ?? p.version).catch(async (error) => {
    if (error.status !== 409) throw error;
    const answer = await choice("This image was changed elsewhere", "Another tab or program has saved other boxes for it.", { mine: "Save mine", theirs: "Show those" });
    if (answer === "theirs") keepDraft(p, null);
    return answer === "mine" && request((await tell("/boxes/show", [p]))[0].version);
  });
  if (version) {
    const newer = draftOf(p);
    keepDraft(p, JSON.stringify(newer) === JSON.stringify(draft) ? null : { ...newer, version });
    Object.assign(p, { version, boxes: boxes ?? [] });
  }
  return Boolean(version);
}

// edited keeps a change as a draft. That of an annotated image is saved at once.
function edited(boxes) {
  const p = image, draft = draftOf(p);
  if (!p.done) earlier.push(draft);
  keepDraft(p, { version: draft?.version ?? p.version, boxes });
  editor.show(boxes);
  draw();
  if (p.done) inTurn(async () => draftOf(p) && await save(p, draftOf(p).boxes) && refresh());
}

async function drawn(box) {
  const p = image;
  if (!penOf()) await addClasses(await question("What is it?", "This becomes your first class.", "Add", ""));
  if (penOf() && draftKey(p) === draftKey(image)) edited([...editor.boxes, { class: penOf(), box }]); else editor.select(-1);
}

// accept saves what the user sees, and so does nothing before the guesses are there.
function accept() {
  if (!image || image.broken || looking() || get("accept").ariaDisabled === "true") return;
  const p = image, boxes = editor.boxes;
  get("accept").ariaDisabled = true;
  inTurn(async () => {
    try {
      if (!await save(p, boxes)) return await fetchStrip();
      accepted = { ...p, boxes };
      await refresh();
      await fetchList(query.show === "next" ? undefined : list[at + 1] ?? (["open", "test"].includes(query.show) ? undefined : p));
    } finally {
      get("accept").ariaDisabled = false;
    }
  });
}

// undo takes back a change of the draft, or else of the project. An image that is no longer accepted opens again, with its boxes as a draft.
export async function undo(again) {
  if (!again && earlier.length) {
    keepDraft(image, earlier.pop());
    editor.show(boxesOf(image));
    return draw();
  }
  const back = !again && accepted && state.undo === `annotated ${accepted.name}` && accepted;
  if (!(again ? state.redo : state.undo) || await change(again ? "/redo" : "/undo") === undefined || !back) return;
  await inTurn(async () => {
    await fetchList(back);
    edited(back.boxes);
  });
}

function choose(name) {
  pen = name;
  editor.change((b) => ({ ...b, class: name }));
  drawBar();
}

const removeBox = () => editor.change(() => null);
const nextBox = () => editor.select(editor.boxes.length ? (editor.selected + 1) % editor.boxes.length : -1);

/** @type {[name: string, help: string, work?: () => void][]} */
export const keys = [
  ["Enter", "accept the image with its boxes, and open the next", accept],
  ["← →", "previous and next image; with a box selected, the arrows move it, and with Shift they resize it"],
  ["1 … 0", "the class of new boxes, and of the selected one"],
  ["A … Z", "type what to find"],
  ["Space", "select the next box", nextBox],
  ["Alt+B", "add a box in the middle", async () => { await drawn([0.4, 0.4, 0.6, 0.6]); editor.select(editor.boxes.length - 1); }],
  ["Delete", "delete the selected box", removeBox],
  ["Alt+X", "delete all boxes", () => edited([])],
  ["Escape", "clear the selection", () => editor.select(-1)],
  ["+", "zoom in, as the wheel and two fingers do; drag with the right button to pan", () => editor.zoom(1.5)],
  ["-", "zoom out", () => editor.zoom(1 / 1.5)],
];

// press handles a key of the view Label, and reports whether it was one of these.
export function press(key, event) {
  const step = { ArrowLeft: -1, ArrowUp: -1, ArrowRight: 1, ArrowDown: 1 }[key], work = keys.find(([name]) => name === key)?.[2];
  if (!image || editor.gesture) return false;
  if (step) return editor.nudge(key, event.shiftKey) || Boolean(waiting > 1 || go(() => at + step));
  if (/^\d$/.test(key) && classOf(key)) choose(classOf(key));
  else if (work) { if (!event.repeat) work(); } else if (typesName(event)) get("word").focus(); // the letter then lands in that field
  return Boolean(work);
}

function card(p, place) {
  const draft = draftOf(p), b = button("", () => { go(() => place); get("canvas").focus(); }, { "aria-current": place === at, title: p.name, tabindex: -1 });
  const tag = p.fault ? "!" : draft ? "draft" : p.test && query.show !== "test" ? `${p.done ? "✓ " : ""}test` : p.done ? "✓" : "";
  b.append(marked(thumb(p, p.name), boxesOf(p).map((box) => mark(box))), tag && make("span", { className: `tag ${p.done && !draft ? "done" : "guess unsure"}`, text: tag }));
  return make("li", {}, b);
}

// advice says what to do with the open image.
function advice() {
  const { source, settled } = state.boxes.guesses, none = !editor.boxes.length;
  if (image.broken || image.fault) return capital(image.broken ?? `${image.fault}. Accepting replaces that file`) + ".";
  if (image.done) return image.test ? "This is a test image. A change of its boxes changes every score." : "This image is annotated. Changes are saved at once.";
  if (image.test) return "A test image gets no guesses. Draw every object, then accept it.";
  if (!state.order.length) return "Type what to find, or drag around an object.";
  if (!source && settled) return "Drag around every object, then accept the image. The next guesses come from your boxes.";
  if (none && !looking() && source === "words" && state.album.pictures === state.album.unsorted) return "The words find nothing here. Try others, or draw every object: the next guesses learn from that.";
  return "Correct the boxes until every object has one, then accept the image.";
}

function draw() {
  const first = Math.max(0, at - behind), strip = list.slice(first, at + ahead).map((p) => shown.get(idOf(p)));
  get("draw").hidden = !image;
  get("empty").hidden = Boolean(image) || !get("welcome").hidden;
  redraw(get("empty"), query, () => [make("p", { className: "quiet", text: (query.show === "class" ? "No annotated image has such a box." : boards[query.show].none) ?? "" })]);
  say(get("hint"), image ? advice() : "");
  get("hint").classList.toggle("caveat", Boolean(image?.broken || image?.fault));
  const opened = get("strip").dataset.at !== String(at);
  redraw(get("strip"), [at, state.order, strip.map((p) => p && [p, draftOf(p)])], () => strip.flatMap((p, i) => (p ? card(p, first + i) : [])));
  if (opened) get("strip").scrollTo(0, 0);
  get("strip").dataset.at = at;
  get("draw-tools").hidden = !image;
  drawBar();
}

function drawBar() {
  if (!image) return;
  const chosen = editor.boxes[editor.selected], active = chosen?.class ?? penOf(), n = editor.boxes.length;
  redraw(get("pens"), [state.order, active], () => state.order.slice(0, 40).map((name, i) => {
    const b = button(name, () => choose(name), { className: "small", "aria-pressed": name === active, "data-key": name, key: digitOf(i) });
    b.prepend(swatch(name));
    return b;
  }));
  get("word").placeholder = state.order.length ? "+ Find more" : "What to find, such as raccoon";
  get("find").classList.toggle("first", !state.order.length);
  get("delete-box").hidden = !chosen;
  get("unaccept").hidden = Boolean(chosen) || !image.done;
  get("seeking").hidden = !looking() || n > 0;
  get("canvas").ariaLabel = `${image.name}, with ${count(n, "box", "boxes")}${chosen ? `; ${chosen.class} is selected` : ""}`;
  say(get("draw-place"), `${whole(at + 1)} of ${whole(list.length)}`);
  get("draw-place").title = image.name;
  get("accept").disabled = looking() || Boolean(image.broken) || !state.order.length;
  say(get("accept").firstChild, image.done && !draftOf(image) ? "Next" : n ? `Accept ${count(n, "box", "boxes")}` : "Accept as empty");
}

get("find").addEventListener("submit", (event) => {
  event.preventDefault();
  get("canvas").focus();
  addClasses(get("word").value);
  get("word").value = "";
});
for (const [id, work] of Object.entries({
  accept, "delete-box": removeBox, "zoom-in": () => editor.zoom(1.5), "zoom-out": () => editor.zoom(1 / 1.5), "draw-back": () => go(() => at - 1), "draw-next": () => go(() => at + 1),
  unaccept: () => inTurn(async () => await save(image, null) && refresh()),
  "remove-image": () => change("/label", [{ class: image.class, name: image.name, to: "" }]),
})) {
  get(id).addEventListener("click", (event) => {
    work();
    if (event.detail) get("canvas").focus({ preventScroll: true }); // after a click, Enter accepts
  });
}
addEventListener("storage", (event) => image && event.key === draftKey(image) && follow()); // of another tab

// openImage shows one among all images.
export const openImage = (p) => open({ show: "all", at: p });
