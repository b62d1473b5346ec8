// The exports of the student in use, by where it is to run.
import { bytes, fill, get, make, say, whole } from "/dash/dom.js";
import { ask, load } from "/studio/api.js";
import { ofStudent } from "/studio/figures.js";
import { state } from "/studio/state.js";
import { watchStudents } from "/studio/students.js";
import { part } from "/studio/task.js";
import { button, redraw, toast } from "/studio/widgets.js";
import { count } from "/studio/words.js";

const phone = { "tflite": "Full size", "tflite-int8": "Smaller (int8)" };
const untried = "This code follows MediaPipe's documentation, but has not been run on a phone.";
// places has each one's name, the language of its code, and its files by their exports.
const places = {
  android: { name: "Android", language: "Kotlin", code: "kotlin", files: phone, note: untried },
  ios: { name: "iPhone", language: "Swift", code: "swift", files: phone, note: untried },
  browser: { name: "Web page", language: "JavaScript", files: { browser: "" } },
  server: { name: "Computer", language: "Python", files: { onnxruntime: "ONNX Runtime", onnx: "Plain ONNX", opencv: "OpenCV" } },
  board: { name: "Small board", language: "Python", files: { "tflite-int8": phone["tflite-int8"], "tflite": phone.tflite } },
  micro: { name: "Microcontroller", language: "C++", files: { micro: "" }, note: "This code has not been run on a real chip." },
  pupil: { name: "Pupil", language: "Command line", files: { pupil: "" } },
  yolo: { name: "Frigate or YOLO", language: "Python", files: { yolo: "" } },
  photoprism: { name: "PhotoPrism", language: "YAML", files: { photoprism: "" } },
};
const offered = (id) => !(part() ? ["opencv", "photoprism"] : ["yolo"]).includes(id); // these take only classes, or only boxes

let student = null, place = "", file = "", described = "";

async function save({ currentTarget: pressed }) {
  pressed.disabled = true;
  try {
    const answer = await load(`/students/${student.number}/as/${file}`), link = make("a", { download: answer.headers.get("Content-Disposition").match(/"(.*)"/)[1] });
    link.href = URL.createObjectURL(await answer.blob());
    link.click();
    setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
  } catch (error) {
    toast(error.message, { failed: true });
  }
  pressed.disabled = false;
}

const wanted = () => JSON.stringify([student.number, student.names, student.operated?.version, place, file]);

// describe has the export made, for its size and its code.
async function describe() {
  const mine = described = wanted(), p = places[place];
  say(get("export-size"), "Making the file …");
  fill(get("export-code"), []);
  const f = await ask(`/students/${student.number}/about/${file}`).catch((error) => ({ error: error.message }));
  if (described !== mine) return;
  say(get("export-size"), f.error ? "" : bytes(f.bytes));
  const code = f[p.code] ?? f.usage, differ = f.shorter && Math.round((1 - f.shorter.same) * f.shorter.pictures);
  const copy = () => navigator.clipboard.writeText(code).then(() => toast("Copied."), (error) => toast(error.message, { failed: true }));
  fill(get("export-code"), f.error ? [make("p", { className: "error", text: f.error })] : [
    make("p", { className: differ ? "caveat" : "quiet", text: f.shorter ? `Rounding to int8 changed ${whole(differ)} of ${count(f.shorter.pictures, "answer")} in a trial.` : "" }),
    make("figure", {}, make("figcaption", {}, p.language, button("Copy", copy, { className: "small" })), make("pre", { text: code, tabindex: 0 })),
    ...[p.note ?? "", ...f.notes ?? []].map((text) => make("p", { className: "quiet", text })),
  ]);
}

function choose(where, id = Object.keys(places[where].files)[0]) {
  [place, file] = [where, id];
  draw();
}

function draw() {
  if (!student?.exports) return;
  const files = Object.entries(places[place].files).filter(([id]) => offered(id)), { figure, basis, cost = "", caveat = "" } = ofStudent(student);
  say(get("export-basis"), figure === "–" ? cost : `Student ${student.number} has ${figure} ${part()?.metric ?? "accuracy"}. ${basis} ${cost} ${caveat}`);
  redraw(get("places"), [place, state.task], () => Object.entries(places).filter(([id]) => offered(id)).map(([id, p]) => {
    const b = button("", () => choose(id), { "aria-pressed": id === place, "data-key": id });
    b.append(make("b", { text: p.name }), make("small", { text: p.language }));
    return b;
  }));
  get("export-files").hidden = files.length < 2;
  redraw(get("export-files"), [files, file], () => files.map(([id, text]) => button(text, () => choose(place, id), { "aria-pressed": id === file, "data-key": id })));
  say(get("export-save"), `Save for ${places[place].name}`);
  if (!get("use").hidden && described !== wanted()) describe();
}

watchStudents((_, r) => {
  student = r;
  if (place) draw(); else if (r) choose({ "": "android", "phone": "android" }[state.choices.where ?? ""] ?? state.choices.where);
});
get("export-save").addEventListener("click", save);
document.addEventListener("view", draw);
