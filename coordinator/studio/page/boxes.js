// The task boxes: its boards, its sidebar, and how its students and their answers are shown. annotate.js has its view Label.
import { get, make, say, whole } from "/dash/dom.js";
import { follow, keys, openImage, press, reload, undo } from "/studio/annotate.js";
import { change, open, query } from "/studio/board.js";
import { drafted, renameInDrafts } from "/studio/drafts.js";
import { chosenImages } from "/studio/figures.js";
import { digitOf } from "/studio/labels.js";
import { captionOf, countsOf, mark, marked, summary, swatch } from "/studio/marks.js";
import { reason } from "/studio/messages.js";
import { entry, looking } from "/studio/side.js";
import { state } from "/studio/state.js";
import { register } from "/studio/task.js";
import { thumb } from "/studio/thumbs.js";
import { bar, button, redraw } from "/studio/widgets.js";
import { count, percent } from "/studio/words.js";

const annotated = ({ album }) => album.pictures - album.unsorted;
let seen = { revision: "", guesses: -1, settled: false };

// watch loads what has changed since the last refresh.
function watch({ boxes: { revision, guesses } }) {
  if (revision !== seen.revision) reload();
  else if (guesses.revision !== seen.guesses || guesses.settled !== seen.settled) follow();
  seen = { revision, guesses: guesses.revision, settled: guesses.settled };
}

function drawSide(s) {
  const { album, boxes: { counts, guesses, fault, teacher }, order } = s, test = album.test.labelled + album.test.waiting;
  const boards = [["all", "All images", album.pictures + test], ["open", "To annotate", album.unsorted], ["done", "Annotated", annotated(s)],
    ...guesses.source ? [["next", "Label next", Math.min(24, album.unsorted)]] : [], ["test", "Test set", test]];
  redraw(get("boards"), [boards, query.show, album.test.waiting], () => boards.map(([show, title, n]) =>
    make("li", { className: show === "test" && album.test.waiting ? "alert" : "" }, entry(show, title, n, { show }, show === query.show))));
  redraw(get("classes"), [order, counts, query.class], () => order.map((name, i) => {
    const b = entry(`class ${name}`, name, counts[name] ?? 0, { show: "class", class: name }, query.class === name);
    b.prepend(make("kbd", { text: digitOf(i) }), swatch(name));
    return make("li", {}, b);
  }));

  const done = count(annotated(s), "annotated image"), tried = s.choices.words && guesses.download >= 0 && !guesses.refusal;
  redraw(get("estimate"), teacher?.value ?? "", () => (teacher ? [make("b", { text: percent(teacher.value) }), "teacher's AP50"] : []));
  say(get("estimate-note"), {
    words: annotated(s) ? `The guesses come from the names, corrected by ${done}.` : "The guesses come from the names.",
    boxes: `${tried ? "The names find too little here, so the" : "The"} guesses come from your ${done}.`,
  }[guesses.source] ?? "");
  redraw(get("looking"), [guesses.progress, guesses.refusal, guesses.warning, fault], () => [
    ...looking("teacher", "Finding objects", guesses.progress), ...[fault, guesses.refusal || guesses.warning].map((text) => make("p", { className: "error", text: reason(text) })),
  ]);
  get("words-switch").hidden = guesses.download < 0 || !order.length;
  get("teacher").hidden = !order.length && !fault || !album.unsorted && !fault;
}

const unboxed = ({ order, boxes }) => order.filter((name) => !Object.hasOwn(boxes.counts, name));

// unseen returns the classes that have only their names, by which the teacher finds nothing.
const unseen = (s) => (s.boxes.guesses.source === "words" ? unboxed(s).filter((name) => !s.boxes.guesses.seen.includes(name)) : []);

const omitted = (s) => (s.boxes.guesses.source === "words" ? [] : unboxed(s));

function lacking(s) {
  const { fault, guesses } = s.boxes, names = unseen(s).join(", ");
  if (fault) return reason(fault);
  if (s.album.pictures < 2) return "A student needs more images. Click Add images.";
  if (names && !guesses.settled) return `The teacher is still looking for ${names}. Wait for it, or draw some boxes yourself.`;
  if (names) return `The teacher cannot find ${names} by name. Draw a few boxes as examples, or remove what your images do not show.`;
  return omitted(s).length < s.order.length ? "" : "First type what to find, or annotate a few images.";
}

const remedies = (s) => unseen(s).slice(0, 3).map((name) => button(`Remove ${name}`, () => change("/classes/remove", { class: name })));

function learnsFrom(s) {
  const rest = count(s.album.unsorted, annotated(s) ? "other" : "image");
  return [annotated(s) && count(annotated(s), "annotated image"), s.album.unsorted && `the guesses for ${rest}`].filter(Boolean).join(", and from ");
}

const scoreOf = (r) => r.found ?? r.score ?? r.agreement;

function figure(r) {
  const s = scoreOf(r);
  if (!s?.images) return { figure: "–", basis: "Annotate a test set to measure it." };
  const shown = { figure: percent(s.value), basis: `On ${count(s.images, r.found ? "test image" : "held-out image")}.` };
  if (s === r.agreement) return { ...shown, caveat: "This is its agreement with the teacher, whose mistakes it shares. A test set shows how right it is." };
  if (!r.found && (r.unlabelled || r.assisted)) return { ...shown, caveat: chosenImages };
  return { ...shown, range: `Likely ${Math.round(100 * Math.max(0, s.value - s.margin))}–${percent(Math.min(1, s.value + s.margin))} on images like yours.` };
}

// lag returns by how much a student is behind its teacher, and a sentence on that; null: it is not known.
function lag(r) {
  const { teacher } = state.boxes;
  if (r.found && teacher) return { by: teacher.value - r.found.value, text: `On test images the teacher has ${percent(teacher.value)}, and the student ${percent(r.found.value)}.` };
  return r.agreement?.images ? { by: 0.9 - r.agreement.value, text: `The student's agreement with its teacher is ${percent(r.agreement.value)}.` } : null; // no student agrees fully
}

function findings(r) {
  const s = scoreOf(r), d = s?.details;
  return [
    r.verdict?.state === "failed" && "Training made no measurable improvement.",
    d && `It finds ${percent(d.recall)} of the ${s === r.agreement ? "teacher's boxes" : "objects"}, and ${percent(d.precision)} of its own boxes ${s === r.agreement ? "match one" : "are right"}.`,
    "AP50 is 100% if every object gets a box that overlaps it by half or more, and every false box has a lower score than these.",
    s?.lacks?.length && `It does not know ${s.lacks.join(", ")}, which counts as 0.`,
  ].filter(Boolean);
}

const byClass = (r) => (scoreOf(r)?.details?.classes ?? []).map((c) => ({ class: r.renamed[c.class] ?? c.class, share: c.ap50, text: percent(c.ap50) })).sort((a, b) => a.share - b.share);

const marksOf = (a) => (a.boxes ?? []).map((b) => mark(b));

// sample is a card of a training that is under way.
const sample = (a) => make("li", { className: !a.grade ? "" : a.right === 1 ? "right" : "wrong" }, marked(thumb(a, a.name), marksOf(a)), make("span", { text: a.right === 1 ? "✓ all found" : a.grade ?? "" }));

function mistake(a) {
  const picture = button("", () => openImage(a), { className: "picture", title: `Open ${a.name}`, "aria-label": `Open ${a.name}` });
  picture.append(marked(thumb(a), [...(a.truth ?? []).map((b) => mark(b, "", "truth")), ...marksOf(a)]));
  return make("li", {}, picture, make("p", { text: a.grade }));
}

// answer is the view Use's: it draws over the image or the camera's view, and returns what stands beside that.
function answer(a) {
  get("found").replaceChildren(...(a?.boxes ?? []).toReversed().map((b) => mark(b, captionOf(b))));
  const counts = a ? countsOf(a) : [];
  return !a ? [] : [make("h3", { text: counts.length ? count(a.boxes.length, "object") : "Nothing found" }), ...counts.map(([name, n]) =>
    make("div", { className: "odds" }, make("span", {}, swatch(name), name), bar(n / counts[0][1]), make("span", { className: "n", text: whole(n) })))];
}

register("boxes", {
  metric: "AP50", keys, press, undo, watch, load: reload, drawSide, lacking, remedies, omitted, learnsFrom, figure, findings, byClass, sample, mistake, answer, summary, openImage,
  drafted, renamed: renameInDrafts, lag,
  card: (img, a) => marked(img, a ? marksOf(a) : []),
  home: () => ({ show: state.album.unsorted || !state.album.pictures ? "open" : "all" }),
  reader: () => ({ title: "Find objects by their names?", kind: "a detector: OWL-ViT, with SigLIP if there are several names", download: state.boxes.guesses.download }),
  labelTest: () => open({ show: "test" }),
});
