// The view Use: try the student with images or the camera, and correct it.

import { fill, get, make, say } from "/dash/dom.js";
import { post, tell } from "/studio/api.js";
import { question } from "/studio/ask.js";
import { open, take } from "/studio/camera.js";
import { refresh } from "/studio/state.js";
import { watchStudents } from "/studio/students.js";
import { part } from "/studio/task.js";
import { bring, chosen, droppable } from "/studio/upload.js";
import { bar, button, toast } from "/studio/widgets.js";
import { percent } from "/studio/words.js";

const mostTried = 500;
let endCamera = null, tried = [], current = null, student = "", explanation = null;

// drawHeat darkens the image where the student has not looked, and warms it where it has.
function drawHeat() {
  const canvas = get("heat");
  canvas.hidden = !explanation || !get("show-heat").checked;
  if (canvas.hidden) return;
  const { rows, columns, heat, box: [left, top, right, bottom] } = explanation, cells = new OffscreenCanvas(columns, rows), size = 256;
  const colour = (v) => (v < 0.4 ? [8, 10, 30, 170 * (1 - v / 0.4)] : [255, 200 - 150 * v, 0, 130 * (v - 0.4) / 0.6]);
  cells.getContext("2d").putImageData(new ImageData(Uint8ClampedArray.from(heat.flatMap(colour)), columns), 0, 0);
  canvas.width = canvas.height = size;
  const pen = canvas.getContext("2d"), area = [left, top, right - left, bottom - top].map((v) => Math.round(v * size));
  Object.assign(pen, { fillStyle: "rgb(8 10 30 / .67)", imageSmoothingQuality: "high" });
  pen.fillRect(0, 0, size, size); // what is cropped away stays dark
  pen.clearRect(...area);
  pen.drawImage(cells, ...area);
}

function answer(a) {
  if (part()) return fill(get("answer"), part().answer(a));
  explanation = a?.explanation;
  drawHeat();
  get("answer").className = a?.none ? "none" : "";
  fill(get("answer"), !a ? [] : [
    make("h3", { text: a.none ? "None of these" : a.guesses[0].class }),
    make("p", { className: "quiet", text: a.none ? "It is unlike the student's training images. The nearest classes:" : "" }),
    make("p", { className: "quiet", text: a.answered_by ? `The ${a.answered_by === "quick" ? "quick student" : a.answered_by} answered.` : "" }),
    ...a.guesses.map((g) => make("div", { className: "odds" }, make("span", { text: g.class }), bar(g.probability), make("span", { className: "n", text: percent(g.probability) }))),
  ]);
}

const fail = (error) => fill(get("answer"), [make("p", { className: "error", text: error.message })]);

// stage shows the image, the camera, or for "" neither.
function stage(shown) {
  for (const id of ["seen", "live"]) get(id).hidden = id !== shown;
  get("try-hint").hidden = get("drop-try").classList.toggle("full", Boolean(shown));
  say(get("camera-try"), shown === "live" ? "Stop the camera" : "Camera");
  answer(null);
  if (shown === "live") return;
  endCamera?.();
  endCamera = null;
}

// show puts one of the tried images on the stage.
function show(t) {
  current = t;
  stage("seen");
  get("seen").src = t.url;
  for (const other of tried) other.card.firstChild.setAttribute("aria-pressed", other === t);
  if (t.error) fail(t.error); else answer(t.answer);
  if (t.answer) get("answer").append(correction(t));
}

// correct adds a tried image to a class. One that the project has already is moved there.
async function correct(t) {
  const name = await question("Wrong, it is …", "The image joins that class, and the next update learns from it.", "Add", "", "names");
  if (!name) return;
  try {
    const { here } = await post("/try", t.file); // it may have moved since
    if (here) await tell("/label", here.map((p) => ({ ...p, to: name })));
    else await bring([{ path: t.file.name, file: t.file }], await tell("/classes/add", { name }), true);
    t.label = name;
  } catch (error) {
    toast(error.message, { failed: true });
  }
  drawCard(t);
  await refresh();
}

// annotate opens a tried image in the editor, and first adds it to the project if need be.
async function annotate(t) {
  try {
    let { here } = await post("/try", t.file);
    if (!here) await bring([{ path: t.file.name, file: t.file }], "", true);
    for (let tries = 0; !here && tries < 20; tries++) ({ here } = await refresh().then(() => post("/try", t.file))); // until the studio has read it
    if (here) part().openImage(here[0]);
  } catch (error) {
    toast(error.message, { failed: true });
  }
}

const correction = (t) => (part() ? button("Correct it …", () => annotate(t), { className: "small" }) :
  button(t.label ? `✓ Added to ${t.label}` : "Wrong, it is …", () => correct(t), { className: "small" }));

function drawCard(t) {
  const best = t.answer?.guesses?.[0], img = make("img", { src: t.url, alt: "", loading: "lazy" });
  const text = t.error ? "No answer" : !t.answer ? "…" : part()?.summary(t.answer) ?? (t.answer.none ? "None of these" : `${percent(best.probability)} ${best.class}`);
  const picture = button("", () => show(t), { className: "picture", title: t.path, "aria-label": t.path });
  picture.append(part()?.card(img, t.answer) ?? img);
  fill(t.card, [picture, make("p", { text, title: t.error?.message ?? text, className: t.error ? "error" : "" }), t.answer ? correction(t) : ""]);
  if (t === current) show(t);
}

// list replaces the tried images.
function list(files) {
  for (const t of tried) URL.revokeObjectURL(t.url);
  current = null;
  tried = files.map(({ path, file, label }) => ({ path, file, label, url: URL.createObjectURL(file), card: make("li") }));
  tried.forEach(drawCard);
  fill(get("tried"), tried.length > 1 ? tried.map((t) => t.card) : []);
  say(get("tried-count"), "");
  return tried;
}

async function tryAll(files) {
  if (files.length > mostTried) return toast(`Try up to ${mostTried} images at once. For more, export the student below.`, { failed: true });
  if (!files.length) return;
  const mine = list(files);
  show(mine[0]);
  for (const t of mine) {
    await post("/try", t.file).then((a) => { t.answer = a; }, (error) => { t.error = error; });
    if (tried !== mine) return;
    drawCard(t);
    if (mine.length > 1) say(get("tried-count"), `${mine.filter((m) => m.answer).length} of ${mine.length} answered`);
  }
}

async function live() {
  list([]);
  stage(endCamera ? "" : "live");
  if (get("live").hidden) return;
  try {
    for (const mine = endCamera = await open(get("live")); endCamera === mine;) {
      const a = await post("/try", await take(get("live")));
      if (endCamera === mine) answer(a);
    }
  } catch (error) {
    stage("");
    fail(error);
  }
}

droppable(get("try"), tryAll);
get("pick-try").addEventListener("click", () => get("choose-try").click());
get("choose-try").addEventListener("change", () => tryAll(chosen(get("choose-try"))));
get("camera-try").addEventListener("click", live);
get("show-heat").addEventListener("change", drawHeat);

watchStudents((_, r) => {
  get("usable").hidden = !r?.exports;
  get("nothing-to-use").hidden = Boolean(r?.exports);
  const key = JSON.stringify([r?.number, r?.names, r?.choice?.chosen, r?.operated?.version]);
  if (!r?.exports || key === student) return;
  student = key;
  const taught = ["cascade", "teacher"].includes(r.choice?.chosen);
  say(get("try-title"), `Try ${taught ? r.choice.chosen : "student"} ${r.number}`);
  get("show-heat").parentElement.hidden = taught; // a teacher has no heat maps
  tryAll(tried);
});

document.addEventListener("view", () => { if (get("use").hidden && endCamera) stage(""); });
