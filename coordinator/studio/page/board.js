// The view Label: which images are shown, and what can be done with them.

import { get, make, say, whole } from "/dash/dom.js";
import { tell } from "/studio/api.js";
import { choice } from "/studio/ask.js";
import { Grid, idOf } from "/studio/grid.js";
import { chips, labelling, meant } from "/studio/labels.js";
import { remember } from "/studio/place.js";
import { act, isUnsorted, refresh, state, unsorted, watch } from "/studio/state.js";
import { part } from "/studio/task.js";
import { thumb } from "/studio/thumbs.js";
import { view } from "/studio/viewer.js";
import { resumeView, showView } from "/studio/views.js";
import { button, redraw, toast } from "/studio/widgets.js";
import { capital, count } from "/studio/words.js";

// boards has each one's title, the rows that a folded section shows, a hint, and what to say when it is empty.
export const boards = {
  all: { title: "All images" },
  class: { none: "No images yet. Drag some onto this class, or drop files here." },
  groups: { title: "Unsorted", rows: 1, hint: "Similar images are grouped. Label one or more of each group, and the rest will follow.", none: "Every image has a label." },
  guesses: { title: "Unsorted", rows: 2, hint: "The most confident guesses come first. Correct those that are wrong, then accept the rest.", none: "Every image has a label." },
  next: { title: "Label next", hint: "The teacher learns most from these. Correct its guesses, then accept them.", none: "Choosing the next images …" },
  wrong: { title: "Wrong labels?", large: true, hint: "The teacher disagrees with these labels. You decide.", none: "No label looks wrong." },
  duplicates: { title: "Duplicates", hint: "The same image several times, perhaps resized or cropped.", none: "There are no duplicates." },
  odd: { title: "Odd images", large: true, hint: "These may not belong here.", none: "No image looks odd." },
  new: { title: "New images", rows: 2, hint: "These were added after the student in use was trained.", none: "There are no new images." },
  novel: { title: "A new class?", rows: 2, hint: "These resemble each other more than any of your classes. Label a few, with a new name or an old one.", none: "Every group fits a class." },
  test: {
    title: "Test set", hint: "Random images that you label without seeing a guess. They stay out of training, and measure the teacher and every student.",
    none: "How accurate is it really? Label a few random images without seeing a guess. They stay out of training, and measure the teacher and every student.",
  },
  open: { title: "To annotate", none: "Every image is annotated." },
  done: { title: "Annotated", none: "No image is annotated yet." },
  like: { title: "More like this" },
  search: { none: "Nothing yet: the images are still being read." },
};

/** @type {{ show: string, class?: string, like?: object[], text?: string, at?: object }} */
export let query = { show: "groups" };
let arranged = ""; // groups or guesses, once the user has chosen
let loaded = { revision: -1, seen: 0, images: 0, pending: false, error: "" }; // the album when the board was asked for
let asked = 0, touched = 0, zoom = 0, dragged = [];
const unfolded = new Set();

export const grid = new Grid(get("grid"), {
  heading, tile,
  rows: (section) => (unfolded.has(section.key) || grid.sections.length < 2 ? Infinity : boards[query.show].rows ?? Infinity),
  side: (width) => (boards[query.show].large ? 150 : width < 500 ? 80 : 104) * 1.3 ** zoom,
  footer: () => (query.show === "wrong" ? 70 : 0),
  stepwise: () => query.show === "next",
}, drawBar);

export function setZoom(by) { zoom = Math.max(-1, Math.min(3, zoom + by)); grid.layout(); }

// automatic shows groups until the teacher knows enough to guess.
const automatic = ({ album }) => (Object.keys(album.guesses).length && (album.by_words || !album.open_groups) ? "guesses" : "groups");

/** open shows a board. Without one it shows the unsorted images. @param {typeof query} q */
export function open(q = part()?.home() ?? { show: arranged || automatic(state) }) {
  query = q;
  unfolded.clear();
  if (q.show !== "search") get("query").value = "";
  grid.show([], true);
  document.dispatchEvent(new Event("board"));
  return load(true);
}

export function arrange(show) { arranged = show; return open(); }

async function load(fresh) {
  if (part()) {
    loaded = { ...loaded, revision: 0, pending: false };
    drawFrame([]);
    return part().load(fresh);
  }
  const mine = ++asked, { teacher, reader } = state.album;
  loaded = { revision: state.album.revision, seen: teacher.done + reader.done, images: state.album.pictures, pending: true, error: "" };
  get("grid").ariaBusy = true;
  const answer = await tell("/board", query).catch((error) => ({ sections: error.status ? [] : grid.sections, revision: error.status ? undefined : NaN, error: capital(error.message) + "." }));
  if (mine !== asked) return;
  get("grid").ariaBusy = false;
  loaded = { ...loaded, revision: answer.revision ?? loaded.revision, error: answer.error, pending: false };
  if (state.album.open_groups && !state.album.by_words) { // the class of such a group may be missing, so a guess would mislead
    for (const section of answer.sections.filter((s) => s.open)) {
      delete section.class;
      for (const p of section.pictures) delete p.guess;
    }
  }
  drawFrame(answer.sections);
  grid.show(answer.sections, fresh);
}

// outdate has the board loaded again: a restarted studio counts its revisions from the start.
export function outdate() { if (loaded.revision >= 0) loaded.revision = NaN; }

// follow loads the board again, but never under the user's hands. While the teacher looks, groups change each time, so that is done seldom.
function follow({ album }) {
  const looking = album.teacher.stage === "looking" || album.reader.stage === "looking", grown = (now, then) => now >= 2 * then && now > then;
  const due = !looking || !grid.sections.length || grown(album.teacher.done + album.reader.done, loaded.seen) || grown(album.pictures, loaded.images);
  const idle = !grid.selected.size && !get("viewer").open && (performance.now() - touched > 1500 || !grid.sections.length);
  if (album.revision === loaded.revision || loaded.pending || !due || !idle || get("label").hidden) return;
  if (query.show === "groups" && !arranged && album.by_words && automatic(state) === "guesses") open(); else load();
}

let resumed = remember("board", () => state && { task: state.task, query, arranged, zoom, unfolded: [...unfolded], top: get("grid").scrollTop });

// resume returns to where the user was before a reload.
async function resume(place) {
  ({ arranged, zoom } = place);
  const loading = open(place.query);
  for (const key of place.unfolded) unfolded.add(key);
  resumeView();
  await loading;
  get("grid").scrollTop = place.top;
}

let task = null; // whose board is shown
watch((s) => {
  if (task !== part()) [task, loaded.revision] = [part(), -1];
  const gone = query.show === "class" && !s.classes.some((c) => c.name === query.class) && !loaded.pending;
  if (resumed?.task === s.task) resume(resumed);
  else if (loaded.revision < 0 || gone) open(s.album.unsorted || !s.album.pictures ? undefined : { show: "all" });
  else if (part()) part().watch(s);
  else if (query.show === "groups" && !s.album.unsorted && s.album.pictures && !loaded.images) open({ show: "all" });
  else follow(s);
  resumed = null;
  drawFrame(grid.sections);
  drawBar();
});

/** @type {Promise<any>} */
let edits = Promise.resolve();
let queued = 0;

// inOrder runs an edit after the earlier ones, so that it goes by the state that they have left. The board follows after the last one.
async function inOrder(edit) {
  asked++; // a board that is on its way is out of date
  queued++;
  loaded.pending = get("grid").ariaBusy = true;
  const answer = await (edits = edits.then(edit));
  if (!--queued) await load();
  return answer;
}

// change makes an edit that can be undone, and shows what follows from it. For a request that changes nothing, it shows what same() makes of the answer.
export const change = (path, body, same = (_answer) => "Nothing has changed.") => inOrder(async () => {
  const before = state.edited.count, answer = await act(path, body), { count: after, title } = state.edited;
  if (answer === undefined) return undefined;
  if (after === before) toast(same(answer)); else toast(capital(title), { undo: () => undo(false, title) });
  return answer;
});

// revert undoes or redoes an edit of the project, and says so with some of its images. It returns them all. own is the title that the edit must have.
export const revert = (again, own = "") => inOrder(async () => {
  const title = own || (again ? state.redo : state.undo), changed = title && await act(again ? "/redo" : "/undo", { title: own });
  if (!changed) return [];
  toast(`${again ? "Redone" : "Undone"}: ${title}`, { images: changed.slice(0, 3).map((p) => thumb(p, p.name)) });
  return changed;
});

export async function undo(again, own = "") {
  showView("label");
  if (part()) await part().undo(again, own); else grid.reveal(await revert(again, own));
}

// label gives images the class that to() returns for each; "" removes it. They leave the grid at once, so that a second key does not reach them.
export async function label(images, to) {
  if (!images.length) return;
  const gone = new Set(images.map(idOf)), before = grid.sections, board = query;
  grid.clear();
  grid.show(grid.sections.map((s) => ({ ...s, pictures: s.pictures.filter((p) => !gone.has(idOf(p))) })).filter((s) => s.pictures.length));
  if (await change(...labelling(images, to)) || !loaded.error || query !== board) return;
  drawFrame(before); // the studio is away, and nothing has changed
  grid.show(before);
}

const guessed = (images) => images.filter((p) => p.guess);
const acceptable = () => guessed(grid.selected.size || query.show === "wrong" ? grid.chosen() : grid.inSight());
const agree = ({ pictures: images }) => images.every((p) => p.class === images[0].class || isUnsorted(p.class));
const copies = () => (query.show === "duplicates" ? grid.sections.filter(agree).flatMap((s) => s.pictures.slice(1)) : []);
const dismissible = { wrong: "My label is right", odd: "It belongs here", duplicates: "Not duplicates", novel: "Not a new class" };

export const actions = {
  accept: (images = acceptable()) => label(images, (p) => p.guess),
  remove: (images = grid.chosen()) => label(images, () => ""),
  unlabel: () => label(grid.chosen().filter((p) => !isUnsorted(p.class)), () => unsorted),
  like: () => query.show !== "test" && grid.chosen().length && open({ show: "like", like: grid.chosen().map((p) => ({ class: p.class, name: p.name })) }),
  keep(images = query.show === "duplicates" ? grid.cells[grid.cursor]?.shown ?? [] : grid.chosen()) {
    if (!dismissible[query.show] || !images.length) return;
    grid.clear();
    change("/dismiss", { board: query.show, pictures: images });
  },
  name(images = grid.chosen()) { grid.select(images); get("as").focus(); },
  async view(images = grid.sections.flatMap((s) => s.pictures), from = images.indexOf(grid.cells[grid.cursor]?.image)) {
    await view(images, from);
    await refresh();
    await load();
  },
  fold(section = grid.cells[grid.cursor]?.section) {
    if (section && !unfolded.delete(section.key)) unfolded.add(section.key);
    grid.layout();
  },
};

const byGuess = () => query.show === "guesses" || query.show === "new";

async function keepLabels(images) {
  const warning = "Do this only if they were labelled without the teacher. Guesses that you accepted would flatter every score.";
  if (await choice("Keep their earlier labels?", warning, { yes: "Keep them" })) label(images, (p) => p.class);
}

function heading(section, shown) {
  const small = { className: "small" }, many = { ...small, "data-many": true };
  const parts = [make("b", { text: section.title }), make("span", { className: "quiet", text: whole(section.pictures.length) })];
  if (query.show === "duplicates") {
    const keep = (text, p) => button(text, () => actions.remove(shown.filter((other) => other !== p)), small);
    const rivals = shown.filter((p) => !isUnsorted(p.class) && p === shown.find((other) => other.class === p.class));
    parts.push(...agree(section) ? [keep("Keep the first", shown[0])] : rivals.map((p) => keep(`Keep as ${p.class}`, p)), button("Keep all", () => actions.keep(shown), small));
    if (!agree(section)) parts.push(make("span", { className: "caveat wide", text: "Their labels differ." }));
  } else if (shown[0].waiting && query.show === "test") {
    const sorted = shown.filter((p) => !isUnsorted(p.class) && !p.note && !p.guessed);
    if (sorted.length) parts.push(button(`Keep ${count(sorted.length, "earlier label")}`, () => keepLabels(sorted), small));
  } else if (byGuess() && section.class) {
    parts.push(button(`✓ Accept ${whole(shown.length)}`, () => actions.accept(shown), many));
  } else if (section.key.startsWith("group")) {
    const all = section.pictures.length, folded = shown.length < all, name = (images) => { grid.clear(); actions.name(images); };
    if (section.class) parts.push(button(`✓ ${folded ? `These ${shown.length}: ` : ""}${section.class}`, () => label(shown.map((p) => ({ ...p, guess: section.class })), () => section.class), many));
    parts.push(button(`Label all ${whole(all)} …`, () => { if (folded) actions.fold(section); name(section.pictures); }, { ...small, "data-label": folded ? "all" : "shown" }));
    if (folded) parts.push(button(`Only these ${shown.length} …`, () => name(shown), { className: "small wide", "data-label": "shown" }));
    if (query.show === "novel") parts.push(button(dismissible.novel, () => actions.keep(section.pictures), small));
  } else {
    parts.push(button("Select", () => grid.toggle(shown), small));
  }
  if (shown.length < section.pictures.length || unfolded.has(section.key)) {
    parts.push(button(unfolded.has(section.key) ? "Show fewer" : "Show all", () => actions.fold(section), { className: "small plain end" }));
  }
  return parts;
}

const enlarge = (p) => actions.view(undefined, grid.sections.flatMap((s) => s.pictures).indexOf(p));

function tile(p) {
  /** @type {Node[]} */ const parts = [thumb(p, p.name), button("⤢", () => enlarge(p), { className: "enlarge", "aria-label": "Open", title: "Open (double click)" })];
  if (p.new && query.show !== "new") parts.push(make("span", { className: "tag new", text: "new" }));
  const labelled = !isUnsorted(p.class), unsure = p.sure < 0.7;
  if (query.show === "wrong") {
    parts.push(make("div", { className: "choice" }, button(`Keep ${p.class}`, () => actions.keep([p]), { className: "small", title: dismissible.wrong }),
      button(`→ ${p.guess}`, () => actions.accept([p]), { className: "small suggested", title: `Move to ${p.guess}` })));
  } else if (p.note) {
    parts.push(make("span", { className: "tag guess unsure long", text: p.note }));
  } else if (labelled && !["class", "all", "new", "test"].includes(query.show)) {
    parts.push(make("span", { className: "tag", text: p.class }));
  } else if (p.guess && (unsure || !byGuess())) { // there the heading has the guess
    parts.push(make("span", { className: "tag guess" + (unsure ? " unsure" : ""), text: byGuess() ? "unsure" : p.guess + "?" }));
  }
  return parts;
}

// drawFrame draws what is around the grid.
function drawFrame(sections) {
  const board = boards[query.show], { album } = state, unsortedView = board.title === "Unsorted", bare = !album.pictures && !album.test.labelled && !["class", "test"].includes(query.show);
  say(get("title"), board.title ?? query.class ?? `“${query.text}”`);
  const ready = query.show === "groups" && automatic(state) === "guesses" ? "The teacher now has a guess for each image: see Guesses." : "";
  if (!part()) say(get("hint"), sections.length && !(unsortedView && ["off", "failed"].includes(album.teacher.stage)) ? ready || board.hint || "" : "");
  get("welcome").hidden = !bare;
  get("toolbar").hidden = bare && !state.redo;
  get("grid").hidden = get("bar").hidden = !sections.length;
  if (!part()) get("empty").hidden = bare || sections.length > 0 || loaded.pending;
  if (!part()) redraw(get("empty"), [query, loaded.error, album.unsorted], () => [make("p", { className: "quiet", text: loaded.error || (query.show === "next" && !album.unsorted ? boards.groups : board).none })]);
  get("arrange").hidden = !unsortedView || !Object.keys(album.guesses).length;
  get("class-tools").hidden = query.show !== "class";
  get("test-more").hidden = query.show !== "test";
  get("search").hidden = query.show === "test" || album.reader.stage === "off" || album.teacher.stage === "failed";
  for (const show of ["groups", "guesses"]) get(`by-${show}`).setAttribute("aria-pressed", query.show === show);
  for (const [id, what] of [["undo", state.undo], ["redo", state.redo]]) Object.assign(get(id), { disabled: !what && !(part() && id === "undo"), title: what ? `${capital(id)}: ${what}` : "" });
}

// drawBar draws what can be done with the selection, or with the guesses in sight.
function drawBar() {
  if (!state) return;
  const chosen = grid.selected.size, guesses = acceptable().length, labelled = chosen > 0 && grid.chosen().some((p) => !isUnsorted(p.class));
  const names = state.classes.map((c) => c.name), spare = copies().length;
  say(get("chosen"), chosen ? `${whole(chosen)} selected` : "Select images, then type a name or press a class's digit.");
  get("chosen").className = chosen ? "" : "quiet";
  get("chips").hidden = !chosen;
  redraw(get("names"), names, () => names.map((value) => make("option", { value })));
  redraw(get("chips"), state.order, () => chips((name) => label(grid.chosen(), () => name)));
  redraw(get("actions"), [chosen > 0, guesses, labelled, spare, query.show], () => [
    chosen && button("Open", () => enlarge(grid.chosen()[0]), { key: "Alt+O" }),
    chosen && dismissible[query.show] && button(dismissible[query.show], () => actions.keep(), { key: "Alt+K" }),
    chosen && state.album.teacher.done && query.show !== "test" && button("Similar", actions.like, { key: "Alt+M", title: "More like this" }),
    labelled && button("Unlabel", actions.unlabel, { key: "Alt+U" }),
    chosen && button("Remove", () => actions.remove(), { title: "Move to the folder “removed” (Delete)" }),
    !chosen && spare && button(`Remove ${count(spare, "copy", "copies")}`, () => actions.remove(copies()), { title: "Keeps the first of each set whose labels agree" }),
    guesses && button(`Accept ${count(guesses, "guess", "guesses")}`, () => actions.accept(), { className: "main", key: "Alt+A", "data-key": "accept", "data-many": true }),
    chosen && button("×", () => grid.clear(), { className: "plain icon", "aria-label": "Clear the selection" }),
  ].filter(Boolean));
}

get("label-as").addEventListener("submit", async (event) => {
  event.preventDefault();
  const name = get("as").value.trim(), images = grid.chosen();
  get("as").value = "";
  get("grid").focus({ preventScroll: true });
  if (name && !images.length) toast("Select some images first.");
  else if (name && await meant(name)) label(images, () => name);
});
for (const kind of ["pointermove", "pointerdown", "keydown", "scroll"]) get("grid").addEventListener(kind, () => { touched = performance.now(); }, { passive: true });

get("grid").addEventListener("dblclick", (event) => grid.cellOf(event) && !event.target.closest("button") && enlarge(grid.cellOf(event).image));
get("grid").addEventListener("dragstart", (event) => {
  const image = grid.cellOf(event)?.image;
  dragged = !image ? [] : grid.selected.has(idOf(image)) ? grid.chosen() : [image];
  event.dataTransfer.setData("application/x-pupil", "");
  event.dataTransfer.effectAllowed = "move";
});
get("grid").addEventListener("dragend", () => { dragged = []; });

// takesImages lets an element give its class to the images that are dragged onto it.
export function takesImages(element, name) {
  element.addEventListener("dragover", () => { if (dragged.length) element.classList.add("over"); });
  element.addEventListener("drop", () => label(dragged.splice(0), () => name));
}
