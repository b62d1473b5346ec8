// The models that a training can deliver, where its teacher is clearly ahead: the student, a cascade, or the teacher.

import { fill, get, make, say } from "/dash/dom.js";
import { act } from "/studio/state.js";
import { forgetStudents } from "/studio/students.js";
import { button } from "/studio/widgets.js";
import { amount, count, percent } from "/studio/words.js";

const titles = { student: "Student", cascade: "Cascade", teacher: "Teacher" };

async function use(number, model) {
  for (const b of get("models").querySelectorAll("button")) b.disabled = true;
  say(get("choice-note"), `Preparing the ${model}, which can take a minute …`);
  await act(`/students/${number}/best`, model).finally(forgetStudents);
}

export function drawChoice({ number, choice }) {
  get("choice").hidden = !choice;
  if (!choice) return;
  say(get("choice-measure"), choice.models[0].agreement === undefined ? "Accuracy" : "Agrees with the teacher");
  fill(get("models"), choice.models.map((m) => {
    const shares = [m.familiar_teacher_share, m.teacher_share ?? 0].filter((share) => share !== undefined).sort((a, b) => a - b).map((share) => percent(share));
    const score = m.mean_recall ?? m.accuracy ?? m.agreement, passed = m.worst_milliseconds ? `${shares.join(" to ")} of the images go to the teacher, and take ${amount(m.worst_milliseconds)} ms` : "";
    return make("tr", {}, make("th", { scope: "row" }, `${titles[m.model]} `, make("small", { text: passed })),
      ...[score === undefined ? "–" : percent(score), amount(m.megabytes), amount(m.milliseconds)].map((text) => make("td", { className: "n", text })),
      make("td", {}, m.model === choice.chosen ? make("span", { className: "in-use", text: "In use" }) : button("Use", () => use(number, m.model), { className: "small" })));
  }));
  const basis = choice.images ? `On ${count(choice.images, "held-out image")}; the times are for one core. ` : "";
  say(get("choice-note"), `${basis}The ${choice.chosen} is in ${choice.folder}, for pupil predict and pupil serve. The exports on this page are always the student.`);
}
