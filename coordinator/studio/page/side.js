// The sidebar: the boards, the classes, and what the teacher is doing.

import { get, make, say, whole } from "/dash/dom.js";
import { choice, question } from "/studio/ask.js";
import { boards, change, open, query, takesImages } from "/studio/board.js";
import { shoot } from "/studio/camera.js";
import { act, refresh, state, unsorted, watch } from "/studio/state.js";
import { bring, droppable } from "/studio/upload.js";
import { bar, button, redraw, toast } from "/studio/widgets.js";
import { count, percent } from "/studio/words.js";

// order lists the classes as they came, so that a new one does not change the digits of the others.
export let order = [];

export const add = (files, to) => bring(files, to).catch((error) => toast(error.message, { failed: true })).then(refresh);

function entry(key, name, number, q, current, ...more) {
  const b = button("", () => open(q), { "aria-current": current, "data-key": key, title: name });
  b.append(make("span", { className: "name", text: name }), make("span", { className: "count", text: whole(number) }), ...more);
  return b;
}

function drawBoards({ album }) {
  const shown = query.show, found = ["next", "wrong", "duplicates", "odd"].filter((show) => album.findings[show] || show === shown);
  redraw(get("boards"), [shown, album.pictures, album.unsorted, album.findings], () => {
    const inbox = entry("unsorted", "Unsorted", album.unsorted, undefined, shown === "groups" || shown === "guesses");
    takesImages(inbox, unsorted);
    droppable(inbox, (files) => add(files, unsorted));
    return [
      make("li", {}, entry("all", boards.all.title, album.pictures, { show: "all" }, shown === "all")), make("li", {}, inbox),
      ...found.map((show) => make("li", { className: show === "next" ? "" : "alert" }, entry(show, boards[show].title, album.findings[show] ?? 0, { show }, show === shown))),
    ];
  });
}

function drawClasses({ classes, album }) {
  const counts = new Map(classes.map((c) => [c.name, c.pictures])), added = [...counts.keys()].filter((name) => !order.includes(name));
  order = [...order.map((name) => (counts.has(name) ? name : added.shift())).filter(Boolean), ...added]; // a renamed class keeps its place
  const guesses = new Map(album.open_groups && !album.by_words ? [] : Object.entries(album.guesses));
  redraw(get("classes"), [order, classes, [...guesses], query.class], () => order.map((name, i) => {
    const more = make("small", { text: guesses.size ? `+${whole(guesses.get(name) ?? 0)}` : "", title: "Unsorted images that look like it" });
    const b = entry(`class ${name}`, name, counts.get(name), { show: "class", class: name }, query.class === name, more);
    b.prepend(make("kbd", { text: i < 10 ? String((i + 1) % 10) : "" }));
    takesImages(b, name);
    droppable(b, (files) => add(files, name));
    return make("li", {}, b);
  }));
}

// estimate returns the teacher's accuracy, if it is known, and a line on it.
function estimate({ album, classes }) {
  const { estimate: e, teacher } = album;
  if (teacher.stage === "off") return ["", "There is no teacher: the student learns only from your labels."];
  if (!album.pictures || teacher.stage === "failed") return ["", ""];
  if (classes.length > 300) return ["", "The teacher guesses for up to 300 classes."]; // sorter.MaxClasses
  if (e) {
    const scenes = album.new_scenes ? ` Your images come in series: new scenes may get only ${percent(album.new_scenes)}.` : "";
    return [percent(e.accuracy), `${e.labels < 100 ? "A rough estimate" : "An estimate"}${album.unsorted ? ", if no class is missing" : ""}.${scenes}`];
  }
  if (album.open_groups) return ["", `The accuracy is estimated once most groups have a label; ${count(album.open_groups, "has", "have")} none.`];
  return ["", classes.length < 2 ? "Label images of at least two classes." : "Label a few images of each class to see the accuracy."];
}

function looking(role, doing, p) {
  const line = (text, className = "") => make("p", { text, className });
  switch (p.stage) {
    case "fetching": return [line(`Downloading ${p.name}: ${whole(p.done)} of ${whole(p.total)} MB`), bar(p.done / p.total)];
    case "looking": return [line(`${doing}: ${whole(p.done)} of ${whole(p.total)}`), bar(p.done / p.total)];
    case "paused": return [line(`${doing} continues after training.`, "quiet")];
    case "failed": return [line(`The ${role} is not available.`, "error"), line(p.error, "quiet"), button("Try again", () => act("/retry"), { className: "small", "data-key": role })];
    default: return [];
  }
}

function drawTeacher(s) {
  const { teacher, reader, words_error: wordsError, twins } = s.album, [share, note] = estimate(s), words = Boolean(s.choices.words);
  redraw(get("estimate"), share, () => (share ? [make("b", { text: share }), "teacher's accuracy"] : []));
  say(get("estimate-note"), note);
  redraw(get("looking"), [teacher, reader, wordsError, twins], () => [
    ...looking("teacher", "Analysing the images", teacher), ...looking("image-text model", "Matching words", reader), make("p", { className: "error", text: wordsError }),
    ...(twins ?? []).slice(0, 2).map(([a, b]) => make("p", { className: "note", text: `${a} and ${b} look like one class. To merge them, give one the other's name.` })),
  ]);
  get("words-switch").hidden = reader.stage === "off" || ["off", "failed"].includes(teacher.stage);
  get("words").checked = words;
  get("about").hidden = !words;
  if (document.activeElement !== get("about")) get("about").value = s.choices.about ?? "";
  get("teacher").hidden = !s.album.pictures;
}

const setWords = (on) => act("/words", { on, about: get("about").value.trim() });

// useWords turns words on, and says whether they are. It asks first if that takes a download.
export async function useWords() {
  const { name, download } = state.album.reader;
  if (state.choices.words) return true;
  const answer = !download ? "yes" : await choice("Sort and search by words?",
    `That requires an image-text model, ${name}. It is downloaded once from Hugging Face: ${whole(download)} MB.`, { yes: "Download", no: "Not now" });
  await setWords(answer === "yes");
  return answer === "yes";
}

function draw() {
  drawBoards(state);
  drawClasses(state);
  drawTeacher(state);
}

watch(draw);
document.addEventListener("board", draw);
get("words").addEventListener("change", () => (get("words").checked ? useWords() : setWords(false)));
get("about").addEventListener("change", () => setWords(true));

// addClasses takes one name, or several with commas between them. Leaving the field counts like Enter, so that nothing typed is lost.
async function addClasses(event) {
  event.preventDefault();
  const names = get("class-name").value.split(",").map((name) => name.trim()).filter(Boolean);
  get("class-name").value = "";
  for (const name of names) await change("/classes/add", { name });
  const { album, classes, choices } = state;
  if (names.length && classes.length > 1 && album.unsorted && choices.words === undefined && !get("words-switch").hidden) useWords();
}
get("new-class").addEventListener("submit", addClasses);
get("class-name").addEventListener("change", addClasses);

get("rename").addEventListener("click", async () => {
  const from = query.class, name = await question(`Rename ${from}`, "Trained students and their exports are updated too. Enter the name of another class to merge the two.", "Rename", from);
  if (!name) return;
  await open({ show: "all" });
  open({ show: "class", class: await change("/classes/rename", { class: from, name }) ?? from });
});
get("remove-class").addEventListener("click", async () => {
  const name = query.class, images = state.classes.find((c) => c.name === name).pictures;
  const answer = !images ? "all" : await choice(`Remove ${name}?`, `It has ${count(images, "image")}.`, { keep: "Keep them as unsorted", all: "Remove them too" });
  if (!answer) return;
  await (answer === "all" ? change("/classes/remove", { class: name }) : change("/classes/rename", { class: name, name: unsorted }));
});
get("camera-class").addEventListener("click", () => shoot(query.class, refresh));
