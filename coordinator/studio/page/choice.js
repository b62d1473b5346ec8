// The models that a training can deliver: the student and its faster forms, and where its teacher is clearly ahead a cascade or the teacher.

import { fill, get, make, say } from "/dash/dom.js";
import { shape } from "/studio/curve.js";
import { act } from "/studio/state.js";
import { forgetStudents } from "/studio/students.js";
import { button } from "/studio/widgets.js";
import { amount, count, percent } from "/studio/words.js";

const titles = { quicker: "Quicker model", int8: "Int8 model", quick: "Quick student", student: "Student", cascade: "Cascade", teacher: "Teacher" };
const nameOf = (model) => titles[model].toLowerCase();

// passedOn says which images of a model with several stages take longest.
function passedOn(m) {
  if (!m.worst_milliseconds) return "";
  const [last, ...shares] = m.model !== "cascade" ? ["student", m.student_share ?? 0] : ["teacher", m.familiar_teacher_share, m.teacher_share ?? 0];
  const range = shares.filter((share) => share !== undefined).sort((a, b) => a - b).map((share) => percent(share));
  return `${range.join(" to ")} of the images go to the ${last}, and take ${amount(m.worst_milliseconds)} ms`;
}

const scoreOf = (m) => m.mean_recall ?? m.accuracy ?? m.agreement ?? m.as_student;

// measureOf names the figure that scoreOf returns.
function measureOf(m) {
  if (m.accuracy !== undefined) return "Accuracy";
  return m.agreement === undefined ? "Agrees with the student" : "Agrees with the teacher";
}

// drawPlot shows each model as a dot, at its mean time and its score. The times have a logarithmic scale, since a teacher may take fifty times as long.
function drawPlot(models, chosen) {
  const width = 300, height = 80;
  get("choice-plot").toggleAttribute("hidden", models.length < 2);
  if (models.length < 2) return;
  const times = models.map((m) => m.milliseconds), scores = models.map(scoreOf);
  const fastest = Math.min(...times), slowest = Math.max(...times);
  const low = Math.max(0, Math.floor(100 * Math.min(...scores) - 1) / 100), high = Math.min(1, Math.ceil(100 * Math.max(...scores) + 1) / 100);
  const x = (ms) => (width * Math.log((1.2 * ms) / fastest)) / Math.log((1.44 * slowest) / fastest), y = (score) => (height * (high - score)) / (high - low);
  fill(get("choice-plot"), [
    ...[low, high].flatMap((level) => [
      shape("line", { class: "level", x1: 0, x2: width, y1: y(level), y2: y(level) }), shape("text", { x: -14, y: y(level) }, percent(level)),
    ]),
    ...[fastest, slowest].map((ms) => shape("text", { x: x(ms), y: height + 16 }, `${amount(ms)} ms`)),
    ...models.toSorted((a, b) => a.milliseconds - b.milliseconds).flatMap((m, i) => [
      shape("circle", { class: m.model === chosen ? "" : "other", cx: x(m.milliseconds), cy: y(scoreOf(m)), r: 2.5 }),
      shape("text", { x: x(m.milliseconds), y: y(scoreOf(m)) + (i % 2 ? 8 : -8) }, m.model),
    ]),
  ]);
}

async function use(number, model) {
  for (const b of get("models").querySelectorAll("button")) b.disabled = true;
  say(get("choice-note"), `Preparing the ${nameOf(model)}, which can take a minute …`);
  await act(`/students/${number}/best`, model).finally(forgetStudents);
}

export function drawChoice({ number, choice, operated }) {
  get("choice").hidden = !choice;
  if (!choice) return;
  const measure = measureOf(choice.models.at(-1)), scored = choice.models.filter((m) => scoreOf(m) !== undefined && measureOf(m) === measure);
  say(get("choice-measure"), scored.length ? measure : "Accuracy");
  drawPlot(scored, choice.chosen);
  fill(get("models"), choice.models.map((m) => {
    return make("tr", {}, make("th", { scope: "row" }, `${titles[m.model]} `, make("small", { text: passedOn(m) })),
      ...[scored.includes(m) ? percent(scoreOf(m)) : "–", amount(m.megabytes), amount(m.milliseconds)].map((text) => make("td", { className: "n", text })),
      make("td", {}, m.model === choice.chosen ? make("span", { className: "in-use", text: "In use" }) : button("Use", () => use(number, m.model), { className: "small" })));
  }));
  const basis = choice.images ? `On ${count(choice.images, "held-out image")}${operated ? ", without the recall" : ""}; the times are for one core. ` : "";
  say(get("choice-note"), `${basis}The ${nameOf(choice.chosen)} is in ${choice.folder}, for pupil predict and pupil serve. The exports on this page are always the student.`);
}
