// The models that a training can deliver: the student, alone or after a quick student, and where its teacher is clearly ahead a cascade or the teacher.

import { fill, get, make, say } from "/dash/dom.js";
import { act } from "/studio/state.js";
import { forgetStudents } from "/studio/students.js";
import { button } from "/studio/widgets.js";
import { amount, count, percent } from "/studio/words.js";

const titles = { quick: "Quick student", student: "Student", cascade: "Cascade", teacher: "Teacher" };
const nameOf = (model) => titles[model].toLowerCase();

// passedOn says which images of a model with several stages take longest.
function passedOn(m) {
  if (!m.worst_milliseconds) return "";
  const [last, ...shares] = m.model === "quick" ? ["student", m.student_share ?? 0] : ["teacher", m.familiar_teacher_share, m.teacher_share ?? 0];
  const range = shares.filter((share) => share !== undefined).sort((a, b) => a - b).map((share) => percent(share));
  return `${range.join(" to ")} of the images go to the ${last}, and take ${amount(m.worst_milliseconds)} ms`;
}

async function use(number, model) {
  for (const b of get("models").querySelectorAll("button")) b.disabled = true;
  say(get("choice-note"), `Preparing the ${nameOf(model)}, which can take a minute …`);
  await act(`/students/${number}/best`, model).finally(forgetStudents);
}

export function drawChoice({ number, choice }) {
  get("choice").hidden = !choice;
  if (!choice) return;
  say(get("choice-measure"), choice.models.every((m) => m.agreement === undefined) ? "Accuracy" : "Agrees with the teacher");
  fill(get("models"), choice.models.map((m) => {
    const score = m.mean_recall ?? m.accuracy ?? m.agreement;
    return make("tr", {}, make("th", { scope: "row" }, `${titles[m.model]} `, make("small", { text: passedOn(m) })),
      ...[score === undefined ? "–" : percent(score), amount(m.megabytes), amount(m.milliseconds)].map((text) => make("td", { className: "n", text })),
      make("td", {}, m.model === choice.chosen ? make("span", { className: "in-use", text: "In use" }) : button("Use", () => use(number, m.model), { className: "small" })));
  }));
  const basis = choice.images ? `On ${count(choice.images, "held-out image")}; the times are for one core. ` : "";
  say(get("choice-note"), `${basis}The ${nameOf(choice.chosen)} is in ${choice.folder}, for pupil predict and pupil serve. The exports on this page are always the student.`);
}
