// The sidebar: the boards, the classes, and what the teacher is doing.

import { get, make, say, whole } from "/dash/dom.js";
import { tell } from "/studio/api.js";
import { choice, question } from "/studio/ask.js";
import { boards, change, open, query, takesImages } from "/studio/board.js";
import { shoot } from "/studio/camera.js";
import { ofTeacher } from "/studio/figures.js";
import { digitOf, meant } from "/studio/labels.js";
import { reason } from "/studio/messages.js";
import { act, isUnsorted, refresh, state, unsorted, watch } from "/studio/state.js";
import { part } from "/studio/task.js";
import { bring, droppable } from "/studio/upload.js";
import { bar, button, redraw, toast } from "/studio/widgets.js";
import { count } from "/studio/words.js";

export async function add(files, to) {
  const before = state.order.length;
  await bring(files, to).catch((error) => toast(error.message, { failed: true }));
  await refresh();
  if (part() && state.order.length > before && state.album.unsorted === state.album.pictures) await offerWords(); // the folders have named the classes
}

export function entry(key, name, number, q, current, ...more) {
  const b = button("", () => open(q), { "aria-current": current, "data-key": key, title: name });
  b.append(make("span", { className: "name", text: name }), make("span", { className: "count", text: whole(number) }), ...more);
  return b;
}

function drawBoards({ album, news }) {
  const shown = query.show, counts = { ...album.findings, new: news?.images, test: album.test.labelled + album.test.waiting };
  const listed = ["new", "next", "test", "novel", "wrong", "duplicates", "odd"].filter((show) => counts[show] || show === shown || show === "test" && album.pictures);
  const calm = ["new", "next", album.test.waiting ? "" : "test"];
  redraw(get("boards"), [shown, album.pictures, album.unsorted, counts, calm], () => {
    const inbox = entry("unsorted", "Unsorted", album.unsorted, undefined, shown === "groups" || shown === "guesses");
    takesImages(inbox, unsorted);
    droppable(inbox, (files) => add(files, unsorted));
    return [
      make("li", {}, entry("all", boards.all.title, album.pictures + counts.test, { show: "all" }, shown === "all")), make("li", {}, inbox),
      ...listed.map((show) => make("li", { className: calm.includes(show) ? "" : "alert" }, entry(show, boards[show].title, counts[show] ?? 0, { show }, show === shown))),
    ];
  });
}

function drawClasses({ classes, album, order }) {
  const counts = new Map(classes.map((c) => [c.name, c.pictures]));
  const guesses = new Map(album.open_groups && !album.by_words ? [] : Object.entries(album.guesses));
  redraw(get("classes"), [order, classes, [...guesses], query.class], () => order.flatMap((name, i) => {
    if (!counts.has(name)) return [];
    const more = make("small", { text: guesses.size ? `+${whole(guesses.get(name) ?? 0)}` : "", title: "Unsorted images that look like it" });
    const b = entry(`class ${name}`, name, counts.get(name), { show: "class", class: name }, query.class === name, more);
    b.prepend(make("kbd", { text: digitOf(i) }));
    takesImages(b, name);
    droppable(b, (files) => add(files, name));
    return make("li", {}, b);
  }));
}

export function looking(role, doing, p) {
  const line = (text, className = "") => make("p", { text, className });
  switch (p.stage) {
    case "fetching": return [line(`Downloading ${p.name}: ${whole(p.done)} of ${whole(p.total)} MB`), bar(p.done / p.total)];
    case "looking": return [line(`${doing}: ${whole(p.done)} of ${count(p.total, "image")}`), bar(p.done / p.total)];
    case "paused": return [line(`${doing} continues after training.`, "quiet")];
    case "failed": return [line(`The ${role} is not available.`, "error"), line(reason(p.error), "quiet"), button("Try again", () => act("/retry"), { className: "small", "data-key": role })];
    default: return [];
  }
}

function drawTeacher(s) {
  const { teacher, reader, words_error: wordsError, twins } = s.album, { figure: share = "", basis: note } = ofTeacher(s), words = Boolean(s.choices.words);
  redraw(get("estimate"), share, () => (share ? [make("b", { text: share }), "teacher's accuracy"] : []));
  say(get("estimate-note"), note);
  redraw(get("looking"), [teacher, reader, wordsError, twins], () => [
    ...looking("teacher", "Analysing the images", teacher), ...looking("image-text model", "Matching words", reader), make("p", { className: "error", text: reason(wordsError) }),
    ...(twins ?? []).slice(0, 2).map(([a, b]) => make("p", { className: "note", text: `${a} and ${b} look like one class. To merge them, give one the other's name.` })),
  ]);
  get("words-switch").hidden = reader.stage === "off" || ["off", "failed"].includes(teacher.stage);
  get("about").hidden = !words;
  if (document.activeElement !== get("about")) get("about").value = s.choices.about ?? "";
  get("teacher").hidden = !s.album.pictures;
}

const setWords = (on) => act("/words", { on, about: get("about").value.trim() });

// useWords turns words on, and says whether they are. It asks first if that takes a download.
export async function useWords() {
  const { name, download, title = "Sort and search by words?", kind = `an image-text model, ${name}` } = part()?.reader() ?? state.album.reader;
  if (state.choices.words) return true;
  const answer = !download ? "yes" : await choice(title,
    `That requires ${kind}. It is downloaded once from Hugging Face: ${whole(download)} MB.`, { yes: "Download", no: "Not now" });
  await setWords(answer === "yes");
  return answer === "yes";
}

function draw() {
  get("words").checked = Boolean(state.choices.words);
  if (part()) return part().drawSide(state);
  drawBoards(state);
  drawClasses(state);
  drawTeacher(state);
}

watch(draw);
document.addEventListener("board", draw);
get("words").addEventListener("change", () => (get("words").checked ? useWords() : setWords(false)));
get("about").addEventListener("change", () => setWords(true));

// addClasses takes a name, and asks whether one that looks like a list is several.
export async function addClasses(typed) {
  const separator = typed.includes(",") ? "," : /\.\s*$/.test(typed) ? /(?<!\b(?:\w|St|spp?))\.(?!\d)/ : /[;，、]| \. /; // Grounding DINO has "cat . dog ."
  let names = typed.split(separator).map((name) => name.trim()).filter(Boolean);
  if (names.length > 1 && !part()) {
    const one = { one: "One class" }, several = { several: `${names.length} classes` }, list = names.length > 2 || !state.classes.length;
    names = { one: [typed.trim()], several: names }[await choice(`One class, or ${names.length}?`, typed, list ? { ...several, ...one } : { ...one, ...several })] ?? [];
  }
  if (!part() && names.some(isUnsorted)) return toast(`“${names.find(isUnsorted)}” is the folder of the unsorted images. Choose another name.`, { failed: true });
  if (!names.length || !await meant(typed.trim())) return;
  for (const name of names) await change("/classes/add", { name }, (there) => `The class “${there}” exists already.`);
  await offerWords();
}

// offerWords turns words on when the first classes have their names, unless the user has decided on that.
async function offerWords() {
  const { album, classes, choices } = state;
  if ((part() || classes.length > 1) && album.unsorted && choices.words === undefined && !get("words-switch").hidden) await useWords();
}

// Leaving the field counts like Enter, so that nothing typed is lost.
for (const [id, kind] of [["new-class", "submit"], ["class-name", "change"]]) {
  get(id).addEventListener(kind, (event) => {
    event.preventDefault();
    const typed = get("class-name").value;
    get("class-name").value = "";
    addClasses(typed);
  });
}

get("rename").addEventListener("click", async () => {
  const from = query.class, name = await question(`Rename ${from}`, "Trained students and their exports are updated too. Enter the name of another class to merge the two.", "Rename", from);
  if (!name) return;
  await open({ show: "all" });
  const renamed = await tell("/classes/rename", { class: from, name }).catch(async (error) => {
    if (error.status !== 409) return toast(error.message, { failed: true });
    const merge = await choice(`Merge ${from} into ${name}?`, `${error.message}. All images of ${from} would move there.`, { yes: "Merge" });
    return merge && change("/classes/rename", { class: from, name, merge: true });
  });
  if (renamed) part()?.renamed(from, renamed);
  await refresh();
  open({ show: "class", class: renamed || from });
});
get("split").addEventListener("click", async () => {
  const from = query.class, typed = await question(`Split ${from}`, "Name its parts, with commas between them. Its images become unsorted: label a few of each part, and the teacher guesses the rest.", "Split", "");
  if (!typed) return;
  await open({ show: "all" });
  const parts = await change("/classes/split", { class: from, names: typed.split(/[,，、]/).map((name) => name.trim()).filter(Boolean) });
  open(parts ? { show: "groups" } : { show: "class", class: from });
});
get("remove-class").addEventListener("click", async () => {
  const name = query.class, images = state.classes.find((c) => c.name === name).pictures;
  if (part()) return await choice(`Remove ${name}?`, "Its boxes are removed from all images.", { yes: "Remove" }) && change("/classes/remove", { class: name });
  const tested = state.album.test.labelled + state.album.test.waiting; // a class that looks empty may have test images
  const answer = !images ? (tested ? "keep" : "all") : await choice(`Remove ${name}?`, `It has ${count(images, "image")}${tested ? ", plus any in the test set" : ""}.`, { keep: "Keep them as unsorted", all: "Remove them too" });
  if (!answer) return;
  await (answer === "all" ? change("/classes/remove", { class: name }) : change("/classes/rename", { class: name, name: unsorted, merge: true }));
});
get("camera-class").addEventListener("click", () => shoot(query.class, refresh));
