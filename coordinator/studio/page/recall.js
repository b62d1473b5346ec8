// The operating point of a model for two classes: the curve of its held-out images, and a slider for the recall.

import { fill, get, make, say } from "/dash/dom.js";
import { ask } from "/studio/api.js";
import { shape } from "/studio/curve.js";
import { act } from "/studio/state.js";
import { capital, percent } from "/studio/words.js";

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
    shape("text", { x: width / 2, y: height + 19 }, `${point.other} that is flagged`),
    shape("text", { x: -height / 2, y: -29, transform: "rotate(-90)" }, `${point.name} that is caught`),
    shape("polyline", { points: corners.map(([alarms, recall]) => `${x(alarms)},${y(recall)}`).join(" ") }),
    shape("circle", { cx: x(point.false_alarms), cy: y(point.min_recall), r: 3 }),
  ]);
}

function draw() {
  const point = offered(), inUse = tradeoffs.find((t) => t.chosen);
  drawCurve(shown().curve, point);
  say(get("cost"), `${capital(point.text)}.`);
  say(get("recall-in-use"), inUse ?
    `It now catches ${percent(inUse.chosen)} of ${inUse.class}, and so do its exports. The other figures on this page are those of the likelier class.` :
    "It now answers with the likelier class. The dot lies below the curve, so that the share holds on new images too.");
  get("use-recall").disabled = shown().chosen === point.min_recall;
  get("drop-recall").hidden = !inUse;
}

function showClass() {
  const { offers, chosen } = shown();
  Object.assign(get("share"), { max: Math.round(100 * offers.at(-1).min_recall), value: Math.round(100 * (chosen || 0.9)) });
  draw();
}

async function fetchTradeoffs() {
  const mine = number, found = await ask(`/students/${number}/recall`).catch(() => []);
  if (mine !== number) return;
  tradeoffs = found;
  get("tradeoff").hidden = !found.length;
  if (!found.length) return;
  fill(get("caught"), found.map((t) => make("option", { text: t.class })));
  get("caught").selectedIndex = Math.max(0, found.findIndex((t) => t.chosen));
  showClass();
}

export function drawTradeoff(r) {
  number = r.number;
  say(get("auc"), r.accuracy?.auc === undefined ? "" : `on the held-out images, where the student has an AUC of ${r.accuracy.auc.toFixed(3)}`);
  if (r.names?.length === 2) fetchTradeoffs();
  else get("tradeoff").hidden = true;
}

const use = (recall) => act(`/students/${number}/recall`, { class: shown().class, recall }).then(fetchTradeoffs);

get("caught").addEventListener("change", showClass);
get("share").addEventListener("input", draw);
get("use-recall").addEventListener("click", () => use(offered().min_recall));
get("drop-recall").addEventListener("click", () => use(0));
