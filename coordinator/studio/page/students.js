// The finished students. They are fetched again when a class is renamed, the test set changes, or a model or a recall is chosen.

import { get } from "/dash/dom.js";
import { ask } from "/studio/api.js";
import { watch } from "/studio/state.js";

const watchers = [];
let known = "";

// watchStudents calls f with all students, the newest first, and the one in use, whenever these change.
export const watchStudents = (f) => watchers.push(f);

// forgetStudents makes the next state fetch them again.
export function forgetStudents() { known = ""; }

watch(async ({ students, shown, tuned, classes, album, training }) => {
  const key = JSON.stringify([students, shown, tuned, classes.map((c) => c.name), album.test.key]);
  const undecided = training?.stage === "judging" && students.includes(training.number); // whether the new student replaces the old one
  if (key === known || undecided || get("viewer").open) return;
  known = key;
  const all = await Promise.all(students.map((number) => ask(`/students/${number}`).catch((error) => ({ number, error: error.message, lost: !error.status }))));
  if (all.some((r) => r.lost)) known = "";
  if (key === known) for (const f of watchers) f(all, all.find((r) => r.number === shown));
});
