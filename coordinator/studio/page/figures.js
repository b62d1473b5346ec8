// The one accuracy that the page gives for a student, and the one for the teacher, wherever they appear.

import { whole } from "/dash/dom.js";
import { part } from "/studio/task.js";
import { capital, count, percent } from "/studio/words.js";

const span = ({ low, high }) => `${percent(low).slice(0, -1)}–${percent(high)}`;
const tested = (t) => ({ figure: percent(t.right / t.of), basis: `Right on ${whole(t.right)} of ${count(t.of, "test image")}.`, range: `Likely ${span(t)} on images like yours.` });

// chosenImages is the caveat of a score on held-out images, if others were left unlabelled or to the teacher's guesses.
export const chosenImages = "These are images that you chose to label, often the easy ones, so this figure may be too high.";

/** @typedef {{ figure: string, basis: string, range?: string, cost?: string, caveat?: string }} Figure */

/** @returns {Figure} */
export function ofStudent(r) {
  const own = part()?.figure(r) ?? (r.operated ? atRecall(r) : ofClassifier(r)), { changed } = r.found ?? r.test ?? {};
  if (!changed) return own;
  return { ...own, caveat: `${own.caveat ?? ""} The test set was changed: ${count(changed, "image was", "images were")} relabelled after this student's answers were known.`.trim() };
}

// unmet says why a student gives no answers; "": it does.
export const unmet = ({ number, operated: o }) => (!o || o.cost ? "" : `Student ${number} cannot promise to catch ${o.goal}, since too few labelled images are new to it.`);

/** atRecall is the figure of a student as it answers, and as it is exported, once it has a recall. @returns {Figure} */
function atRecall(r) {
  const { cost, right, of } = r.operated;
  if (!of) return { figure: "–", basis: "", cost: unmet(r) || `${capital(cost)}.` };
  const basis = `Right on ${whole(right)} of ${count(of, r.test ? "test image" : "held-out image")}, at the recall that you chose.`;
  return { figure: percent(right / of), basis, cost: `${capital(cost)}.`, caveat: ofClassifier(r).caveat };
}

/** ofClassifier is the figure of a student that answers with the likeliest class. @returns {Figure} */
export function ofClassifier({ test, accuracy: a, unlabelled, assisted }) {
  if (test) return tested(test);
  if (a?.accuracy == null) {
    return a?.range ? { figure: span(a.range), basis: "An estimate: there were too few labels to hold some out." } : { figure: "–", basis: "Label a test set to measure it." };
  }
  const images = count(a.images, "held-out image");
  const held = a.by_class?.leads ? { figure: percent(a.by_class.mean), basis: `The mean over the classes, on ${images}.` } : { figure: percent(a.accuracy), basis: `On ${images}.` };
  if (unlabelled || assisted) return { ...held, caveat: chosenImages };
  if (a.range?.same_scenes || a.range?.same_groups) return { ...held, range: `Expect ${span(a.range)} on more images of the same ${a.range.same_groups ? "groups" : "scenes"}.` };
  if (a.range?.in_series && a.familiar) return { ...held, range: `That is on new series. More images of the learned ones get ${percent(a.familiar.score)}.` };
  return { ...held, range: a.range && (a.range.in_series ? `New scenes may get only ${percent(a.range.low)}.` : `Expect ${span(a.range)} on new images.`) };
}

// starred is a student's figure, with a star if it has a caveat.
export const starred = (r) => ofStudent(r).figure + (ofStudent(r).caveat ? "*" : "");

/** @returns {{ figure?: string, basis: string, range?: string }} */
export function ofTeacher({ album, classes }) {
  const { estimate: e, teacher, test } = album, series = album.in_series ? " Your images come in series, so expect less on new scenes." : "";
  if (teacher.stage === "off") return { basis: "There is no teacher: the student learns only from your labels." };
  if (!album.pictures || teacher.stage === "failed") return { basis: "" };
  if (classes.length > 300) return { basis: "The teacher guesses for up to 300 classes." }; // sorter.MaxClasses
  if (test.teacher) return { ...tested(test.teacher), basis: tested(test.teacher).basis + series };
  if (e) return { figure: percent(e.accuracy), basis: `${e.labels < 100 ? "A rough estimate" : "An estimate"}${album.unsorted ? ", if no class is missing" : ""}.${series}` };
  if (album.by_words) return { basis: "Guesses from class names have no estimate. Label three images of each class, or a test set." };
  if (album.open_groups) return { basis: `The accuracy is estimated once most groups have a label; ${count(album.open_groups, "has", "have")} none.` };
  return { basis: classes.length < 2 ? "Label images of at least two classes." : "To see the accuracy, label a test set. Labels that you gave beside a guess cannot show it." };
}
