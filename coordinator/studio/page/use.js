// The view Use: try the student with an image or the camera, and export it.

import { bytes, fill, get, make, say } from "/dash/dom.js";
import { ask, load, post } from "/studio/api.js";
import { open, take } from "/studio/camera.js";
import { state } from "/studio/state.js";
import { watchStudents } from "/studio/students.js";
import { chosen, droppable } from "/studio/upload.js";
import { bar, button, toast } from "/studio/widgets.js";
import { percent } from "/studio/words.js";

let endCamera = null, tried = null, explanation = null;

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
  explanation = a?.explanation;
  drawHeat();
  get("answer").className = a?.none ? "none" : "";
  fill(get("answer"), !a ? [] : [
    make("h3", { text: a.none ? "None of these" : a.guesses[0].class }),
    make("p", { className: "quiet", text: a.none ? "It is unlike the student's training images. The nearest classes:" : "" }),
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

async function still(file) {
  if (!(tried = file)) return;
  stage("seen");
  URL.revokeObjectURL(get("seen").src);
  get("seen").src = URL.createObjectURL(file);
  await post("/try", file).then((a) => tried === file && answer(a), fail);
}

async function live() {
  tried = null;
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

droppable(get("drop-try"), ([first]) => still(first?.file));
get("pick-try").addEventListener("click", () => get("choose-try").click());
get("choose-try").addEventListener("change", () => still(chosen(get("choose-try"))[0]?.file));
get("camera-try").addEventListener("click", live);
get("show-heat").addEventListener("change", drawHeat);

async function save(number, id, { currentTarget: pressed }) {
  pressed.disabled = true;
  try {
    const file = await load(`/students/${number}/as/${id}`), link = make("a", { download: file.headers.get("Content-Disposition").match(/"(.*)"/)[1] });
    link.href = URL.createObjectURL(await file.blob());
    link.click();
    setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
  } catch (error) {
    toast(error.message, { failed: true });
  }
  pressed.disabled = false;
}

let unmeasured = [], measuring = false;

// row is an export. Its size and accuracy are filled in once it has been made.
function row(number, e) {
  const size = make("span", { className: "n quiet", text: "…" }), accuracy = make("span", { className: "n quiet" });
  const item = make("li", { "data-export": e.id }, make("h3", {}, e.name + " ", make("small", { text: e.what })), size, accuracy,
    button("Save", (event) => save(number, e.id, event), { "aria-label": `Save for ${e.name}` }));
  unmeasured.push(() => ask(`/students/${number}/about/${e.id}`).then((f) => {
    size.className = "n";
    say(size, bytes(f.bytes));
    if (f.held_out) accuracy.className = "n";
    say(accuracy, f.held_out ? `${(100 * f.accuracy).toFixed(1)}% right` : f.shorter ? `${percent(f.shorter.same)} the same` : "as the student");
    accuracy.title = f.held_out ? "Of the held-out images" : "Its predictions, compared with the student's: no image was held out";
    item.append(make("details", {}, make("summary", { text: "How to run it" }), make("pre", { text: f.usage, tabindex: 0 }),
      ...(f.notes ?? []).map((text) => make("p", { className: "quiet", text }))));
  }, (error) => {
    say(size, "");
    item.append(make("p", { className: "error", text: error.message }));
  }));
  return item;
}

// measure makes the exports one after the other, while they are in sight.
async function measure() {
  if (measuring) return;
  for (measuring = true; unmeasured.length && !get("use").hidden;) await unmeasured.shift()();
  measuring = false;
}

const fitting = { phone: ["tflite", "tflite-int8"], board: ["tflite-int8", "tflite"], browser: ["browser", "onnxruntime"], server: ["onnx", "pupil"] };

watchStudents((_, r) => {
  get("usable").hidden = !r?.exports;
  get("nothing-to-use").hidden = Boolean(r?.exports);
  unmeasured = [];
  if (!r?.exports) return;
  const first = fitting[state.choices.where || "phone"], rank = (e) => (first.includes(e.id) ? first.indexOf(e.id) : first.length);
  say(get("try-title"), `Try student ${r.number}`);
  fill(get("exports"), r.exports.toSorted((a, b) => rank(a) - rank(b)).map((e) => row(r.number, e)));
  still(tried);
  measure();
});

document.addEventListener("view", () => {
  if (get("use").hidden && endCamera) stage("");
  measure();
});
