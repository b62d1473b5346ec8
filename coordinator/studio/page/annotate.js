// The view Label of a project with boxes: a page of images to review, or one image in the editor with its neighbours in a strip.
import { get, make, say, whole } from "/dash/dom.js";
import { load, tell } from "/studio/api.js";
import { choice, question } from "/studio/ask.js";
import { boards, change, open, query, revert } from "/studio/board.js";
import { awaitsGuesses, boxesOf, draftKey, draftOf, followUndo, keepDraft, noteAccepted, pathOf } from "/studio/drafts.js";
import { Editor } from "/studio/editor.js";
import { idOf } from "/studio/grid.js";
import { classOf, digitOf, typesName } from "/studio/labels.js";
import { mark, marked, swatch } from "/studio/marks.js";
import { reason } from "/studio/messages.js";
import { remember } from "/studio/place.js";
import { Review } from "/studio/review.js";
import { addClasses } from "/studio/side.js";
import { refresh, state } from "/studio/state.js";
import { thumb } from "/studio/thumbs.js";
import { button, redraw, toast } from "/studio/widgets.js";
import { capital, count } from "/studio/words.js";

const behind = 2, ahead = 30; // images of the strip
let list = [], at = 0, shown = new Map(); // the board's images, the place of the page's first one, and what the studio says of those in sight
let layout = ""; // grid or single; "": single, until words give guesses
let opened = null; // the image of the grid that the user has taken into the editor
let image = null; // the one in the editor
let pen = ""; // the class of new boxes
let earlier = [], later = []; // changes of drafts in sight, for undo and redo: each has an image and its other draft
let queue = Promise.resolve(), waiting = 0;

const editor = new Editor(get("canvas"), { edited: (boxes) => edited(image, boxes), drawn, magnified, selected: drawBar, pen: penOf });
const review = new Review(get("review"), { edit, ticked: draw, resized: () => inTurn(fetchShown) });

const inGrid = () => layout === "grid" && query.show !== "test";
const reviewing = () => inGrid() && !opened;
const pageSize = () => (inGrid() ? review.size : 1);
const page = () => list.slice(at, at + pageSize());
const inSight = () => (inGrid() ? page() : list.slice(Math.max(0, at - behind), at + ahead));
const indexIn = (images, p) => images.findIndex((other) => idOf(other) === idOf(p));
const focus = () => get(reviewing() ? "review" : "canvas").focus({ preventScroll: true }); // so that Enter accepts

function penOf() { return state.order.includes(pen) ? pen : state.order[0] ?? ""; }

let resumed = remember("boxes", () => state?.boxes && { layout, opened, at, pen, page: page(), earlier: earlier.slice(-20), sure: get("sure").value, ticks: [...review.ticks] });

// inTurn runs one request after the other, so that none goes by an outdated version.
function inTurn(work) {
  waiting++;
  queue = queue.then(work).catch((error) => toast(capital(error.message), { failed: true })).finally(() => {
    get("draw").ariaBusy = --waiting > 0;
    drawHint();
  });
  get("draw").ariaBusy = true;
  return queue;
}

// fetchList starts the page with some images, also if they have left the board. Without any it shows the board's start. With stay, the page keeps its place.
async function fetchList(wanted = [], stay = false) {
  if (!layout && state.boxes.guesses.source === "words" && query.show !== "test") [layout, wanted] = ["grid", []];
  const all = await tell("/boxes/list", { ...query, mixed: inGrid() }), ids = new Set(wanted.map(idOf));
  const found = !wanted.length ? 0 : stay ? -1 : indexIn(all, wanted[0]), others = all.filter((p) => !ids.has(idOf(p)));
  at = Math.min(found < 0 ? at : found, others.length);
  list = others.toSpliced(at, 0, ...wanted.map(pathOf));
  await fetchShown();
}

async function fetchShown() {
  const current = inGrid() ? opened : list[at], asked = current ? [current, ...inSight()] : inSight(); // the first one gets its guesses first
  shown = new Map((await tell("/boxes/show", asked)).map((p) => [idOf(p), p]));
  const gone = new Set(asked.map(idOf).filter((id) => !shown.has(id)));
  if (gone.size) {
    if (opened && gone.has(idOf(opened))) opened = null;
    return fetchList(list.slice(at).filter((p) => !gone.has(idOf(p))).slice(0, pageSize()), inGrid());
  }
  await showInEditor(current && shown.get(idOf(current)));
  [earlier, later] = [earlier, later].map((changes) => changes.filter(([p]) => indexIn(image ? [image] : page(), p) >= 0 && shown.get(idOf(p))?.done === false));
  draw();
}

async function showInEditor(now) {
  const other = !now || !image || draftKey(now) !== draftKey(image);
  if (other) {
    const answer = now && await load("/thumbnail", { ...pathOf(now), large: 1 }).catch((error) => { now.broken = error.message; });
    editor.open(answer ? URL.createObjectURL(await answer.blob()) : "", now?.name);
  } else {
    now.broken = image.broken;
  }
  if (other || !editor.gesture && (!editor.busy || now.version !== image.version || now.done !== image.done)) {
    image = now;
    editor.show(now ? boxesOf(now) : []);
  }
}

// magnified replaces the preview of the open image by all its pixels.
async function magnified() {
  const p = image, blob = await load("/thumbnail", { ...pathOf(p), full: 1 }).then((answer) => answer.blob(), () => null); // else the preview stays
  if (blob && image && draftKey(p) === draftKey(image)) editor.sharpen(URL.createObjectURL(blob));
}

// reload follows the project, or with fresh starts on another board.
export const reload = (fresh) => inTurn(async () => {
  if (!fresh) return fetchList(page(), inGrid());
  const place = resumed;
  [resumed, opened] = [null, query.at ?? null];
  if (place) {
    ({ layout, opened, at, pen, earlier } = place);
    [get("sure").value, review.ticks] = [place.sure, new Map(place.ticks)];
  }
  await fetchList(place?.page ?? (query.at && [query.at]), Boolean(place) && inGrid());
  if (!document.activeElement?.matches("input")) focus();
});

// follow shows new guesses. They also change the order of "Label next", and may bring the grid.
export const follow = () => (query.show === "next" || !layout ? reload() : inTurn(fetchShown));

const arrange = (wanted) => inTurn(async () => {
  const first = opened ?? review.current ?? list[at], same = inGrid() === (wanted === "grid");
  [layout, opened] = [wanted, null];
  await (same ? fetchShown() : fetchList(first && (wanted === "single" || query.show !== "open") ? [first] : []));
  focus();
});

// edit opens one of the images in sight.
function edit(p) {
  inTurn(async () => {
    if (inGrid()) opened = pathOf(p); else at = Math.max(0, indexIn(list, p));
    await fetchShown();
    focus();
  });
}

// turn goes to the next or the previous image, or page of the grid.
const turn = (by) => inTurn(() => {
  if (inGrid() && opened) opened = page()[indexIn(page(), opened) + by] ?? opened;
  else if (at + by * pageSize() < list.length) at = Math.max(0, at + by * pageSize());
  return fetchShown();
});

// save stores an image's boxes, or for null takes its annotation away. It reports whether it has.
async function save(p, boxes) {
  const draft = draftOf(p), request = (version) => tell("/boxes/save", { ...pathOf(p), version, boxes });
  const version = await request(draft?.version ?? p.version).catch(async (error) => {
    if (error.status !== 409) throw error;
    const answer = await choice("This image was changed elsewhere", "Another tab or program has saved other boxes for it.", { mine: "Save mine", theirs: "Show those" });
    if (answer === "theirs") keepDraft(p, null);
    return answer === "mine" && request((await tell("/boxes/show", [p]))[0].version);
  });
  if (version) {
    const newer = draftOf(p);
    keepDraft(p, JSON.stringify(newer) === JSON.stringify(draft) ? null : { ...newer, version });
    if (!p.done) noteAccepted(p, boxes);
    Object.assign(p, { version, boxes: boxes ?? [], faint: [] });
  }
  return Boolean(version);
}

function drawBoxes() {
  if (image) editor.show(boxesOf(image));
  draw();
}

// edited keeps a change as a draft. That of an annotated image is saved at once.
function edited(p, boxes) {
  const draft = draftOf(p);
  if (!p.done) [earlier, later] = [[...earlier, [{ ...pathOf(p), stamp: p.stamp }, draft]], []];
  layout ||= "single";
  keepDraft(p, { version: draft?.version ?? p.version, boxes });
  if (p.done) inTurn(async () => draftOf(p) && await save(p, draftOf(p).boxes) && refresh());
  drawBoxes();
}

// drawn adds a box, and selects it so that a digit changes its class.
async function drawn(box) {
  const p = image;
  layout ||= "single";
  if (!penOf()) await addClasses(await question("What is it?", "This becomes your first class.", "Add", ""));
  if (!penOf() || !image || draftKey(p) !== draftKey(image)) return editor.select(-1);
  edited(image, [...editor.boxes, { class: penOf(), box }]);
  editor.select(editor.boxes.length - 1);
}

// accept saves what the user sees, and so does nothing before the guesses are there.
function accept() {
  if (get("accept").disabled || get("accept").ariaDisabled === "true") return;
  const p = image, boxes = editor.boxes, ticked = review.ticked.map((t) => ({ ...t, boxes: boxesOf(t) }));
  get("accept").ariaDisabled = true;
  [earlier, later] = [[], []];
  inTurn(() => (p ? acceptImage(p, boxes) : acceptPage(ticked)).finally(() => { get("accept").ariaDisabled = false; }));
}

async function acceptImage(p, boxes) {
  editor.select(-1);
  if (!await save(p, boxes)) return fetchShown();
  await refresh();
  const next = query.show === "next" ? undefined : list[at + 1] ?? (["open", "test"].includes(query.show) ? undefined : p);
  opened = null;
  await (inGrid() ? fetchList(page(), true) : fetchList(next && [next]));
}

// acceptPage saves some images as one edit, and turns the page. Images that had no guesses yet stay on it.
async function acceptPage(images) {
  const next = [...review.images.filter(awaitsGuesses), ...list.slice(at + pageSize(), at + 2 * pageSize())];
  const reasons = await tell("/boxes/accept", images.map((p) => ({ ...pathOf(p), version: draftOf(p)?.version ?? p.version, boxes: p.boxes })));
  const refused = images.filter((_, i) => reasons[i]);
  for (const p of images.filter((other, i) => !reasons[i] && draftOf(other))) {
    noteAccepted(p, p.boxes);
    keepDraft(p, null);
  }
  if (refused.length) toast(`${count(refused.length, "image was", "images were")} not saved. Click Edit on ${refused[0].name}: ${reason(reasons.find(Boolean))}.`, { failed: true });
  await refresh();
  const title = state.undo;
  if (!refused.length && images.length) toast(`Accepted ${count(images.length, "image")}`, { undo: () => undo(false, title) });
  await fetchList(query.show === "next" && images.length ? refused : [...refused, ...next]);
}

// reopen takes an image's annotation away, and leaves its boxes as a draft.
async function reopen(p) {
  const boxes = boxesOf(p);
  if (!await save(p, null)) return;
  noteAccepted(p, boxes);
  keepDraft(p, { version: p.version, boxes });
  await refresh();
}

// undo takes back a change of a draft in sight, or else the project's last edit, whose images it then shows. own is as in revert.
export async function undo(again, own = "") {
  const [from, to] = again ? [later, earlier] : [earlier, later], most = 200;
  if (from.length && !own) {
    const [p, draft] = from.pop();
    to.push([p, draftOf(p)]);
    keepDraft(p, draft);
    return drawBoxes();
  }
  await queue; // which may still be saving the edit
  const changed = (await revert(again, own)).slice(0, most);
  if (!changed.length) return;
  await inTurn(async () => {
    for (const p of await tell("/boxes/show", changed)) followUndo(p);
    if (changed.length > 1) layout = "grid";
    if (changed.length > 1 || opened && idOf(opened) !== idOf(changed[0])) opened = null;
    editor.select(-1);
    await (changed.every((p) => indexIn(page(), p) >= 0) ? fetchList(page(), inGrid()) : fetchList(changed));
  });
}

// choose gives a class to new boxes and to the selected one, or in the grid to all boxes of the current image.
function choose(name) {
  const p = reviewing() && review.current;
  if (p && !p.done && boxesOf(p).length) {
    edited(p, boxesOf(p).map(({ box }) => ({ class: name, box })));
    review.tick([p], true);
  } else if (reviewing()) {
    toast("Click an image with guesses first. They all get the class that you choose then.");
  }
  pen = name;
  editor.change((b) => ({ ...b, class: name }));
  drawBar();
}

const zoom = (factor) => (image ? editor : review).zoom(factor);
const tickAll = () => review.tick(review.images.filter((p) => review.isTicked(p) || boxesOf(p).length), !review.ticked.length);
const removeBox = () => editor.change(() => null);
const nextBox = () => editor.select(editor.boxes.length ? (editor.selected + 1) % editor.boxes.length : -1);

/** @type {[name: string, help: string, work?: () => void][]} */
export const keys = [
  ["Enter", "accept the image with its boxes, or the ticked images of the grid", accept],
  ["← →", "previous and next image or page; with a box selected, the arrows move it, and with Shift they resize it"],
  ["1 … 0", "the class of the selected box and of new ones; in the grid, of all boxes of the image that you clicked last"],
  ["Alt+G", "switch between the grid and one image", () => arrange(reviewing() ? "single" : "grid")],
  ["Alt+N", "type what to find", () => get("word").focus()],
  ["Space", "select the next box", nextBox],
  ["Alt+B", "add a box in the middle", () => image && drawn([0.4, 0.4, 0.6, 0.6])],
  ["Delete", "delete the selected box", removeBox],
  ["Alt+X", "delete all boxes", () => image && edited(image, [])],
  ["Escape", "clear the selection, or return to the grid", () => (editor.selected < 0 && inGrid() ? arrange("grid") : editor.select(-1))],
  ["+", "zoom in, as the wheel and two fingers do; drag with the right button to pan", () => zoom(1.5)],
  ["-", "zoom out", () => zoom(1 / 1.5)],
];

// press handles a key of the view Label, and reports whether it was one of these.
export function press(key, event) {
  const step = { ArrowLeft: -1, ArrowUp: -1, ArrowRight: 1, ArrowDown: 1 }[key], work = keys.find(([name]) => name === key)?.[2];
  if (!list.length || editor.gesture || step && event.target === get("sure")) return false;
  if (step) return editor.nudge(key, event.shiftKey) || Boolean(event.repeat && waiting > 1 || turn(step));
  if (/^\d$/.test(key) && classOf(key)) choose(classOf(key));
  else if (work && !event.repeat) work();
  else if (typesName(event) && !state.order.length) get("word").focus(); // the letter then lands in that field
  return Boolean(work);
}

function card(p) {
  const draft = draftOf(p), b = button("", () => edit(p), { "aria-current": idOf(p) === idOf(image), title: p.name, tabindex: -1 });
  const tag = p.fault ? "!" : draft ? "draft" : p.test && query.show !== "test" ? `${p.done ? "✓ " : ""}test` : p.done ? "✓" : "";
  b.append(marked(thumb(p, p.name), boxesOf(p).map((box) => mark(box))), tag && make("span", { className: `tag ${p.done && !draft ? "done" : "guess unsure"}`, text: tag }));
  return make("li", {}, b);
}

// imageHint says what to do with the open image, and whether its boxes are saved.
function imageHint() {
  const { source, settled } = state.boxes.guesses, none = !editor.boxes.length;
  if (image.broken) return `${capital(image.broken)}. Click Remove to take it out.`;
  if (image.fault) return `${capital(reason(image.fault))}. Accepting replaces that file.`;
  if (draftOf(image)) return image.done && waiting ? "Saving …" : "This draft is not saved yet. Accept the image when every object has a box.";
  if (image.done) return image.test ? "This is a test image. A change of its boxes changes every score." : "This image is annotated. Changes are saved at once.";
  if (image.test) return "A test image gets no guesses. Draw every object, then accept it.";
  if (!state.order.length) return "Type what to find, or drag around an object.";
  if (!source && settled) return "Drag around every object, then accept the image. The next guesses come from your boxes.";
  if (none && !awaitsGuesses(image) && source === "words" && state.album.pictures === state.album.unsorted) return "The words find nothing here. Try others, or draw every object: the next guesses learn from that.";
  return "Correct the boxes until every object has one, then accept the image.";
}

function pageHint() {
  const open = review.images.filter((p) => !p.done);
  if (!open.length) return "Click an image to edit its boxes.";
  if (4 * open.filter((p) => p.pending || boxesOf(p).length).length < open.length) return "The teacher finds little here. Click Edit, and draw every object: the next guesses learn from that.";
  return "Untick the images with a wrong or missing box, and accept the rest. For a wrong class, click the image and then its class.";
}

function drawHint() {
  say(get("hint"), image ? imageHint() : list.length ? pageHint() : "");
  get("hint").classList.toggle("caveat", Boolean(image?.broken || image?.fault));
}

function draw() {
  const images = inSight().flatMap((p) => shown.get(idOf(p)) ?? []), strip = image ? images : [];
  get("draw").hidden = get("draw-tools").hidden = !list.length;
  get("canvas").hidden = get("strip").hidden = get("remove-image").hidden = !image;
  get("review").hidden = get("tick-all").hidden = Boolean(image);
  get("layout").hidden = !list.length || query.show === "test";
  get("as-grid").ariaPressed = !image;
  get("as-single").ariaPressed = Boolean(image);
  get("empty").hidden = list.length > 0 || !get("welcome").hidden;
  redraw(get("empty"), query, () => [make("p", { className: "quiet", text: (query.show === "class" ? "No annotated image has such a box." : boards[query.show].none) ?? "" })]);
  review.show(inGrid() ? images : []);
  redraw(get("strip"), [image?.name, state.order, strip.map((p) => [p, boxesOf(p), draftOf(p)])], () => strip.map(card));
  if (get("file").textContent !== image?.name) get("strip").querySelector("[aria-current=true]")?.scrollIntoView({ block: "nearest", inline: "nearest" });
  say(get("file"), image?.name ?? "");
  drawHint();
  drawBar();
}

function drawBar() {
  const chosen = editor.boxes[editor.selected], active = image && (chosen?.class ?? penOf());
  redraw(get("pens"), [state.order, active], () => state.order.slice(0, 40).map((name, i) => {
    const b = button(name, refocusing(() => choose(name)), { className: "small", "aria-pressed": name === active, "data-key": name, key: digitOf(i) });
    b.prepend(swatch(name));
    return b;
  }));
  get("word").placeholder = state.order.length ? "+ Find more" : "What to find, such as raccoon";
  get("find").classList.toggle("first", !state.order.length);
  get("delete-box").hidden = !chosen;
  get("unaccept").hidden = Boolean(chosen) || !image?.done;
  get("threshold").hidden = !state.boxes.guesses.source || query.show === "test";
  get("sure").disabled = (image ? [image] : review.images).every((p) => p.done || p.test || draftOf(p));
  say(get("sure-value"), `${get("sure").value}%`);
  get("accept").toggleAttribute("data-many", !image);
  if (image) drawImageBar(chosen); else drawPageBar();
}

function drawImageBar(chosen) {
  const n = editor.boxes.length;
  get("seeking").hidden = !awaitsGuesses(image) || n > 0;
  get("canvas").ariaLabel = `${image.name}, with ${count(n, "box", "boxes")}${chosen ? `; ${chosen.class} is selected` : ""}`;
  say(get("draw-place"), `${whole(at + Math.max(0, indexIn(page(), image)) + 1)} of ${whole(list.length)}`);
  get("accept").disabled = awaitsGuesses(image) || Boolean(image.broken) || !state.order.length;
  say(get("accept").firstChild, image.done && !draftOf(image) ? "Next" : n ? `Accept ${count(n, "box", "boxes")}` : "Accept as empty");
}

function drawPageBar() {
  const n = review.ticked.length;
  say(get("draw-place"), `${whole(at + 1)}–${whole(at + page().length)} of ${whole(list.length)}`);
  say(get("tick-all"), n ? "Untick all" : "Tick all");
  get("accept").disabled = review.images.every(awaitsGuesses);
  say(get("accept").firstChild, n ? `Accept ${count(n, "image")}` : "Next page");
}

// refocusing returns the handler of a button after whose click Enter still accepts.
function refocusing(work) {
  return (event) => {
    work();
    if (event.detail) focus();
  };
}

get("find").addEventListener("submit", (event) => {
  event.preventDefault();
  focus();
  addClasses(get("word").value);
  get("word").value = "";
});
for (const [id, work] of Object.entries({
  accept, "delete-box": removeBox, "zoom-in": () => zoom(1.5), "zoom-out": () => zoom(1 / 1.5), "draw-back": () => turn(-1), "draw-next": () => turn(1),
  "as-grid": () => arrange("grid"), "as-single": () => arrange("single"), "tick-all": tickAll, unaccept: () => inTurn(() => reopen(image)),
  "remove-image": () => change("/label", [{ ...pathOf(image), to: "" }]),
})) get(id).addEventListener("click", refocusing(work));
get("sure").addEventListener("input", () => {
  editor.select(-1);
  drawBoxes();
});
addEventListener("storage", (event) => [...shown.values()].some((p) => event.key === draftKey(p)) && follow()); // of another tab

// openImage shows one among all images.
export const openImage = (p) => open({ show: "all", at: pathOf(p) });
