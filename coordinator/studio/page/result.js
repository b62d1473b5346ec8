// The view Results: the student next to its teacher, its mistakes, and the earlier students.

import { fill, get, make, moment, say, whole } from "/dash/dom.js";
import { ask } from "/studio/api.js";
import { choice } from "/studio/ask.js";
import { change, open } from "/studio/board.js";
import { drawChoice } from "/studio/choice.js";
import { ofClassifier, ofStudent, ofTeacher, starred, unmet } from "/studio/figures.js";
import { plainly } from "/studio/messages.js";
import { drawTradeoff } from "/studio/recall.js";
import { act, state, watch } from "/studio/state.js";
import { watchStudents } from "/studio/students.js";
import { part } from "/studio/task.js";
import { labelTest, wanted } from "/studio/testset.js";
import { thumb } from "/studio/thumbs.js";
import { longer, plan, settings } from "/studio/training.js";
import { bar, button, redraw } from "/studio/widgets.js";
import { amount, count, percent } from "/studio/words.js";

const networks = {
  mobilenet_v3_large: "MobileNetV3-Large", mobilenet_v3_small: "MobileNetV3-Small", mobilenet_v2: "MobileNetV2", dinov2: "DINOv2", siglip: "SigLIP",
};

function network(role, name, { figure = "–", basis, range = "", cost: alarms = "", caveat = "" }, cost) {
  const term = (text, value, unit) => make("div", {}, make("dt", { text }), make("dd", {}, value, unit ? make("small", { text: unit }) : ""));
  return make("section", { className: `card ${role.startsWith("Student") ? "student" : ""}`, "aria-label": role },
    make("h2", {}, role + " ", make("small", { text: networks[name] ?? name })),
    make("dl", { className: "figures" }, term(part()?.metric ?? "accuracy", figure), term("size", amount(cost?.megabytes), "MB"), term("per image, one core", amount(cost?.milliseconds), "ms")),
    make("p", { className: "quiet", text: `${basis} ${range} ${alarms}` }), make("p", { className: "caveat", text: caveat }));
}

let inUse = null;

// drawPair follows the teacher as the sidebar does, since each label changes it.
function drawPair() {
  const r = inUse, teacher = ofTeacher(state), need = wanted(state);
  redraw(get("pair"), [r, teacher], () => (!r || r.error ? [] : [
    ...r.teacher && !part() ? [network("Teacher", r.teacher, teacher, r.costs?.teacher)] : [], network(`Student ${r.number}`, r.student, ofStudent(r), r.costs?.student),
  ]));
  redraw(get("untested"), need, () => (need ? [make("span", { text: need.why }), button(need.text, () => labelTest(need.draw))] : []));
  redraw(get("findings"), [r, teacher], () => (!r ? [] : [
    ...findings(r).map(plainly).map((text) => make("p", { text })), ...(r.warnings ?? []).map(plainly).filter(Boolean).map((text) => make("p", { className: "quiet", text: `Warning: ${text}` })),
  ]));
  if (r && !r.error) drawAdvice(r);
}

// onTestSet replaces the run's verdict, which is about other images.
function onTestSet({ test, verdict }) {
  const teacher = state.album.test.teacher, gap = teacher?.of === test.of ? test.right - teacher.right : null;
  return [
    verdict?.state === "failed" && "Training made no measurable improvement.",
    gap !== null && (gap ? `It gets ${whole(Math.abs(gap))} ${gap > 0 ? "more" : "fewer"} of the test images right than the teacher.` : "It gets as many test images right as the teacher."),
    test.lacks.length && `It does not know ${test.lacks.join(", ")}, so those images count as wrong.`,
    `With ${count(test.of, "test image")}, a difference of a few can be chance. Add more to the test set to tell close students apart.`,
  ].filter(Boolean);
}

function findings(r) {
  const verdict = (r.verdict?.brief ?? r.verdict?.findings ?? []).filter((f) => !f.includes(r.verdict.mistakes || "\n"));
  const all = part()?.findings(r) ?? (r.test ? onTestSet(r) : verdict), left = r.left_out ?? [];
  const seen = (r.found ?? r.test)?.seen, afresh = "All of them can measure a student that starts afresh, and not from this one.";
  if (r.operated?.of) all.unshift(`The following is about the student without its recall, when its accuracy is ${ofClassifier(r).figure}.`);
  if (r.learned) all.push(`It trained on the test images before they were set aside, so they cannot measure it. ${afresh}`);
  if (seen) all.push(`Its score leaves out ${count(seen, "test image")} that it trained on. ${afresh}`);
  if (left.length) all.push(`${count(left.length, "image was", "images were")} left out: ${left.slice(0, 3).map((l) => `${l.picture} (${l.reason})`).join(", ")}${left.length > 3 ? ", …" : "."}`);
  return all;
}

// lagOf returns by how much a student is behind its teacher, and a sentence on that; null: it is not known.
function lagOf(r) {
  if (part()) return part().lag(r);
  if (!r.test || !state.album.test.teacher) return null;
  const [teacher, student] = [state.album.test.teacher, r.test].map(({ right, of }) => right / of);
  return { by: teacher - student, text: `On test images the teacher has ${percent(teacher)}, and the student ${percent(student)}${r.operated ? " without its recall" : ""}.` };
}

// advice goes by the gap to the teacher. A student that is far behind needs time, and one that has caught up needs a better teacher, and so more labels.
function advice(r) {
  const far = 0.08, lag = lagOf(r), actions = r.verdict?.actions ?? [], lacks = (r.found ?? r.test)?.lacks ?? [];
  if (lacks.length) return [{ action: "known", text: `Label some images of ${lacks.join(", ")} if there are none yet, and train a student that knows all classes.` }];
  if (lag?.by > far) return [{ action: "train", text: `${lag.text} It needs more time to catch up.` }, ...actions.filter((a) => a.action === "known")];
  if (part()) {
    const more = state.album.unsorted ? "Annotate the images that the teacher is least sure of." : "Add more images.";
    if (lag) return [{ action: "pictures", text: `${lag.text} A better student needs more labels. ${more}` }];
    return [...r.minutes < longer(0) ? [{ action: "train", text: "This training was short for a detector." }] : [], { action: "pictures", text: more }];
  }
  if (!r.test) return actions;
  const weak = r.classes.filter((c) => c.right < c.of).slice(0, 3).map((c) => c.class); // the verdict's weak classes are those of other images
  return [...weak.length ? [{ action: "pictures", text: `Label more images of ${weak.join(", ")}.` }] : [], ...actions.filter((a) => a.action !== "pictures")];
}

function drawAdvice(r) {
  const actions = advice(r), can = {
    train: ["Train longer", () => plan("further", longer(r.minutes))], known: ["Train again", () => plan("known")],
    pictures: state.album.unsorted ? ["Label more", () => open({ show: "next" })] : ["Add images", () => get("add").click()],
  };
  const row = ({ action, text }) => make("li", { text: plainly(text) }, can[action] ? button(can[action][0], can[action][1], { className: "small" }) : "");
  redraw(get("advice"), [r.number, actions, can], () => (actions.length ? [make("h3", { text: "What would help" }), make("ul", {}, ...actions.map(row))] : []));
}

function recall(classes) {
  get("by-class").hidden = !classes.length;
  fill(get("recall"), [make("table", {}, make("tbody", {}, ...classes.map((c) => make("tr", {},
    make("th", { scope: "row", text: c.class }), make("td", {}, bar(c.share)), make("td", { className: "n", text: c.text })))))]);
}

const lists = { mistakes: { section: "wrong" }, suspects: { section: "doubtful", trained: "1" } };

// more shows further images of a list.
async function more(id) {
  const list = lists[id], { number, from } = list, page = from ? 24 : 12;
  const { mistakes, total } = await ask(`/mistakes/${number}`, { from, count: page, trained: list.trained ?? "" });
  if (list.number !== number || list.from !== from) return;
  list.from += page;
  get(id).append(...mistakes.filter((m) => m.here).map((m) => (part()?.mistake ?? mistake)(m, id === "mistakes" && inUse.test)));
  get(`more-${id}`).hidden = list.from >= total;
  get(list.section).hidden = !get(id).children.length && list.from >= total;
}

function mistake(m, tested) {
  const [guess] = m.guesses, item = make("li", {}, thumb(m, m.name),
    make("p", { title: `Labelled ${m.class}, predicted ${guess.class}` }, make("b", { text: m.class }), make("br"), `${percent(guess.probability)} ${guess.class}`));
  if (state.classes.some((c) => c.name === guess.class)) {
    item.append(button("Change my label …", async () => {
      const detail = tested ? "This changes the test set, and so every score. Do it only if you would have said so without seeing the student's answer." : "The next training learns the new label.";
      if (!await choice(`Is this ${guess.class}, and not ${m.class}?`, detail, { no: `Keep ${m.class}`, yes: `Relabel as ${guess.class}` }).then((answer) => answer === "yes")) return;
      if (await change("/label", [{ class: m.class, name: m.name, to: guess.class, guess: guess.class }])) item.remove();
    }, { className: "relabel" }));
  }
  return item;
}

function table(all, used) {
  const small = { className: "small" };
  const remove = async (n) => {
    if (await choice(`Delete student ${n}?`, "This cannot be undone.", { yes: "Delete" })) act("/students/remove", n);
  };
  const notes = all.flatMap((r) => [
    r.operated && `Student ${r.number} is set to catch ${r.operated.goal}.`,
    ofStudent(r).caveat && `* Student ${r.number}: ${ofStudent(r).caveat}`, r.test?.lacks.length && `Student ${r.number} does not know ${r.test.lacks.join(", ")}: those images count as wrong.`,
  ]);
  const imagesOf = (r) => r.found?.images ?? r.test?.of, images = imagesOf(used);
  const basis = !all.some((r) => imagesOf(r) || r.learned) ? "Each is measured on its own held-out images. To compare them, label a test set." :
    images && all.every((r) => imagesOf(r) === images) ? `All are measured on the same ${count(images, "test image")}.` : "Each is measured only on images that it has not trained on, so these differ.";
  fill(get("students-notes"), [all.length > 1 && basis, ...notes].filter(Boolean).map((text) => make("li", { text })));
  fill(get("students"), all.map((r) => make("tr", {},
    make("th", { scope: "row" }, `${r.number} `, make("small", { text: r.error ?? networks[r.student] ?? r.student })), make("td", { text: r.ended ? moment(r.ended, true).slice(0, -3) : "" }),
    ...[r.error ? "–" : whole(r.train - r.unlabelled), starred(r), amount(r.costs?.student?.megabytes), amount(r.costs?.student?.milliseconds)].map((text) => make("td", { className: "n", text })),
    make("td", {}, ...r === used ? [make("span", { className: "in-use", text: "In use" })] :
      [button("Use", () => act("/students/show", r.number), small), button("Delete", () => remove(r.number), small)]))));
}

// comparison says how the newest student stands to the others, where that may surprise.
function comparison([newest, ...earlier], used) {
  if (newest !== used) {
    const lacks = (newest.names ?? []).filter((name) => !used.names.includes(name)), lacking = lacks.length ? ` Student ${used.number} does not know ${lacks.join(", ")}.` : "";
    return `Student ${used.number} (${starred(used)}) is in use, not the newest one, student ${newest.number} (${starred(newest)}).${lacking} ${unmet(newest)}`.trim();
  }
  if (used.operated) return ""; // its figure is not the one that students are compared by
  const beats = ({ test, names }) => test && used.test && used.names.every((name) => names.includes(name)) && test.seen === used.test.seen && test.right > used.test.right;
  const [better] = earlier.filter(beats).sort((a, b) => b.test.right - a.test.right);
  return better ? `Student ${better.number} gets more test images right: ${starred(better)}. You can go back to it below.` : "";
}

watch(drawPair);
watchStudents((all, r) => {
  get("result").hidden = !r;
  if (!r) return;
  const note = r.error ?? (unmet(r) ? `${unmet(r)} It gives no answers until you change or remove the recall below.` : comparison(all, r));
  get("kept").hidden = !note;
  say(get("kept"), note);
  table(all, r);
  drawChoice(r);
  drawTradeoff(r);
  inUse = r;
  drawPair();
  recall(part()?.byClass(r) ?? ((r.operated ?? r).classes ?? []).map((c) => ({ class: c.class, share: c.right / c.of, text: `${whole(c.right)} of ${whole(c.of)}` })));
  settings(r.settings ?? []);
  for (const [id, list] of Object.entries(lists)) {
    Object.assign(list, { number: r.number, from: 0 });
    get(list.section).hidden = !r[id];
    fill(get(id), []);
    if (r[id]) more(id);
  }
});

for (const id of Object.keys(lists)) get(`more-${id}`).addEventListener("click", () => more(id));
