// The view Train: the student next to its teacher, its mistakes, and the earlier students.

import { fill, get, make, moment, say, whole } from "/dash/dom.js";
import { ask } from "/studio/api.js";
import { choice } from "/studio/ask.js";
import { change, open } from "/studio/board.js";
import { act, state } from "/studio/state.js";
import { watchStudents } from "/studio/students.js";
import { thumb } from "/studio/thumbs.js";
import { plan, settings } from "/studio/training.js";
import { bar, button } from "/studio/widgets.js";
import { count, percent } from "/studio/words.js";

const networks = {
  mobilenet_v3_large: "MobileNetV3-Large", mobilenet_v3_small: "MobileNetV3-Small", mobilenet_v2: "MobileNetV2", dinov2: "DINOv2", siglip: "SigLIP",
};
const amount = (v) => (v === undefined ? "–" : v.toFixed(v < 10 ? 1 : 0));
const span = ({ low, high }) => `${percent(low).slice(0, -1)}–${percent(high)}`;

// accuracyOf is the measured accuracy, or else the range to expect.
function accuracyOf({ accuracy: a }) {
  return a?.accuracy != null ? percent(a.accuracy) : a?.range ? span(a.range) : "–";
}

function network(role, name, accuracy, cost, note) {
  const figure = (term, value, unit) => make("div", {}, make("dt", { text: term }), make("dd", {}, value, unit ? make("small", { text: unit }) : ""));
  return make("section", { className: `card ${role.startsWith("Student") ? "student" : ""}`, "aria-label": role },
    make("h2", {}, role + " ", make("small", { text: networks[name] ?? name })),
    make("dl", { className: "figures" }, figure("accuracy", accuracy), figure("size", amount(cost?.megabytes), "MB"), figure("per image, one core", amount(cost?.milliseconds), "ms")),
    make("p", { className: "quiet", text: note }));
}

function pair(r) {
  const a = r.accuracy ?? {}, folded = a.cross_validated, teacher = a.teacher ?? folded?.teacher;
  const range = a.range && (a.range.in_series ? `Expect from ${percent(a.range.low)} on new scenes to ${percent(a.range.high)} on images like these.` : `Expect ${span(a.range)} on new images.`);
  const unknown = "Label some images to measure it.";
  return [
    ...r.teacher ? [network("Teacher", r.teacher, teacher == null ? "–" : percent(teacher), r.costs?.teacher,
      a.teacher != null ? "On the same held-out images." : folded ? `Cross-validated on ${count(folded.labels, "label")}.` : unknown)] : [],
    network(`Student ${r.number}`, r.student, accuracyOf(r), r.costs?.student,
      a.accuracy != null ? `On ${count(a.images, "held-out image")}. ${range ?? ""}` : range ? "An estimate: there were too few labels to hold some out." : unknown),
  ];
}

function advice(v) {
  const can = {
    train: ["Train further", () => plan("further")], known: ["Train again", () => plan("known")],
    pictures: state.album.unsorted && ["Label more", () => open({ show: "next" })],
  };
  const rows = (v?.actions ?? []).map(({ action, text }) => make("li", { text }, can[action] ? button(can[action][0], can[action][1], { className: "small" }) : ""));
  fill(get("advice"), rows.length ? [make("h3", { text: "What would help" }), make("ul", {}, ...rows)] : []);
}

function recall(classes) {
  get("by-class").hidden = !classes.length;
  fill(get("recall"), [make("table", {}, make("tbody", {}, ...classes.map((c) => make("tr", {},
    make("th", { scope: "row", text: c.class }), make("td", {}, bar(c.right / c.of)), make("td", { className: "n", text: `${whole(c.right)} of ${whole(c.of)}` })))))]);
}

const lists = { mistakes: { section: "wrong" }, suspects: { section: "doubtful", trained: "1" } };

// more shows further images of a list.
async function more(id) {
  const list = lists[id], { number, from } = list, page = from ? 24 : 12;
  const { mistakes, total } = await ask(`/mistakes/${number}`, { from, count: page, trained: list.trained ?? "" });
  if (list.number !== number || list.from !== from) return;
  list.from += page;
  get(id).append(...mistakes.filter((m) => m.here).map(mistake));
  get(`more-${id}`).hidden = list.from >= total;
  get(list.section).hidden = !get(id).children.length && list.from >= total;
}

function mistake(m) {
  const [guess] = m.guesses, item = make("li", {}, thumb(m, m.name),
    make("p", { title: `Labelled ${m.class}, predicted ${guess.class}` }, make("b", { text: m.class }), make("br"), `${percent(guess.probability)} ${guess.class}`));
  if (state.classes.some((c) => c.name === guess.class)) {
    item.append(button(`It is ${guess.class}`, async () => {
      if (await change("/label", [{ class: m.class, name: m.name, to: guess.class }])) item.remove();
    }, { className: "small" }));
  }
  return item;
}

function table(all, used) {
  const small = { className: "small" };
  const remove = async (n) => {
    if (await choice(`Delete student ${n}?`, "This cannot be undone.", { yes: "Delete" })) act("/students/remove", n);
  };
  fill(get("students"), all.map((r) => make("tr", {},
    make("th", { scope: "row" }, `${r.number} `, make("small", { text: r.error ?? networks[r.student] ?? r.student })), make("td", { text: r.ended ? moment(r.ended, true).slice(0, -3) : "" }),
    ...[r.error ? "–" : whole(r.train - r.unlabelled), accuracyOf(r), amount(r.costs?.student?.megabytes), amount(r.costs?.student?.milliseconds)].map((text) => make("td", { className: "n", text })),
    make("td", {}, ...r === used ? [make("span", { className: "in-use", text: "In use" })] :
      [button("Use", () => act("/students/show", r.number), small), button("Delete", () => remove(r.number), small)]))));
}

// comparison says how the newest student stands to the others, where that may surprise.
function comparison([newest, ...earlier], used) {
  const share = (r) => r.accuracy?.accuracy;
  if (newest !== used) return `Student ${used.number} (${accuracyOf(used)}) is in use, not the newest one, student ${newest.number} (${accuracyOf(newest)}).`;
  const better = earlier.filter((r) => share(r) > (share(used) ?? used.accuracy?.range?.high)).sort((a, b) => share(b) - share(a))[0];
  return better ? `Student ${better.number} was more accurate: ${accuracyOf(better)}. You can go back to it below.` : "";
}

watchStudents((all, r) => {
  get("result").hidden = !r;
  if (!r) return;
  const note = r.error ?? comparison(all, r), left = r.left_out ?? [];
  get("kept").hidden = !note;
  say(get("kept"), note);
  table(all, r);
  fill(get("pair"), r.error ? [] : pair(r));
  const findings = (r.verdict?.brief ?? r.verdict?.findings ?? []).filter((f) => !f.includes(r.verdict.mistakes || "\n"));
  if (r.unlabelled && r.accuracy?.accuracy != null) {
    findings.push("The held-out images are among those that you labelled. If you mostly accepted confident guesses, these are the easy ones, so expect lower accuracy on other images.");
  }
  if (left.length) findings.push(`${count(left.length, "image was", "images were")} left out: ${left.slice(0, 3).map((l) => `${l.picture} (${l.reason})`).join(", ")}${left.length > 3 ? ", …" : "."}`);
  fill(get("findings"), [...findings.map((text) => make("p", { text })), ...(r.warnings ?? []).map((text) => make("p", { className: "quiet", text: `Warning: ${text}` }))]);
  advice(r.verdict);
  recall(r.classes ?? []);
  settings(r.settings ?? []);
  for (const [id, list] of Object.entries(lists)) {
    Object.assign(list, { number: r.number, from: 0 });
    get(list.section).hidden = !r[id];
    fill(get(id), []);
    if (r[id]) more(id);
  }
});

for (const id of Object.keys(lists)) get(`more-${id}`).addEventListener("click", () => more(id));
