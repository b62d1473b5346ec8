// The operating point of a model for two classes: the curve of the images that it has not learned, and a slider for the recall.

import { fill, get, make, say } from "/dash/dom.js";
import { ask } from "/studio/api.js";
import { shape } from "/studio/curve.js";
import { act } from "/studio/state.js";
import { capital, count, percent } from "/studio/words.js";

const width = 200, height = 110;
let number = 0, tradeoffs = [];

const shown = () => tradeoffs[get("caught").selectedIndex];
const offered = () => shown().offers.findLast((o) => Math.round(100 * o.min_recall) <= get("share").valueAsNumber);

function drawCurve(corners, point) {
  const x = (share) => width * share, y = (share) => height * (1 - share);
  fill(get("roc"), [
    ...[0, 0.5, 1].flatMap((level) => [
      shape("line", { class: "level", x1: 0, x2: width, y1: y(level), y2: y(level) }), shape("text", { x: -12, y: y(level) }, percent(level)),
      shape("text", { x: x(level), y: height + 8 }, percent(level)),
    ]),
    shape("text", { x: width / 2, y: height + 19 }, point.other ? `${point.other} that is flagged` : "other images that are flagged"),
    shape("text", { x: -height / 2, y: -29, transform: "rotate(-90)" }, `${point.name} that is caught`),
    shape("polyline", { points: corners.map(([alarms, recall]) => `${x(alarms)},${y(recall)}`).join(" ") }),
    shape("circle", { cx: x(point.false_alarms), cy: y(point.min_recall), r: 3 }),
  ]);
}

// lack says why a class has no slider.
const lack = ({ class: name, examples, least }) =>
  `A recall takes ${count(least, "labelled image")} of ${name} that the model has not learned from${examples ? `, and there are ${examples}` : ", and as many others"}. ` +
  "Add more images, and update the student.";

function draw() {
  const point = offered(), inUse = tradeoffs.find((t) => t.chosen);
  get("roc").toggleAttribute("hidden", !point);
  get("share").hidden = get("share-label").hidden = get("use-recall").hidden = !point;
  if (point) drawCurve(shown().curve, point);
  say(get("cost"), point ? `${capital(point.text)}.` : lack(shown()));
  say(get("recall-in-use"), inUse ? `It is now set to catch ${percent(inUse.chosen)} of ${inUse.class}, and so are its exports and later students.` :
    `It now answers with the likelier class.${point ? " The dot lies below the curve, so that the share holds on new images too." : ""}`);
  get("use-recall").disabled = shown().chosen === point?.min_recall;
  get("drop-recall").hidden = !inUse;
}

function showClass() {
  const { offers, chosen } = shown();
  Object.assign(get("share"), { max: Math.round(100 * (offers.at(-1)?.min_recall ?? 0.99)), value: Math.round(100 * (chosen || 0.9)) });
  draw();
}

async function fetchTradeoffs() {
  const mine = number, found = await ask(`/students/${number}/recall`).catch(() => []);
  if (mine !== number) return;
  tradeoffs = found;
  get("tradeoff").hidden = !found.length;
  if (!found.length) return;
  fill(get("caught"), found.map((t) => make("option", { text: t.class })));
  get("caught").selectedIndex = found.indexOf(found.find((t) => t.chosen) ?? found.find((t) => t.offers.length) ?? found[0]);
  showClass();
}

export function drawTradeoff(r) {
  number = r.number;
  say(get("auc"), r.accuracy?.auc === undefined ? "" : `the student has an AUC of ${r.accuracy.auc.toFixed(3)} on the held-out images`);
  if (r.names?.length === 2 || r.operated) fetchTradeoffs();
  else get("tradeoff").hidden = true;
}

const use = (recall) => act(`/students/${number}/recall`, { class: shown().class, recall });

get("caught").addEventListener("change", showClass);
get("share").addEventListener("input", draw);
get("use-recall").addEventListener("click", () => use(offered().min_recall));
get("drop-recall").addEventListener("click", () => use(0));
