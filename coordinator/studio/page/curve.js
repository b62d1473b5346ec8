// The score of a training's checkpoints, over its steps.
import { percent } from "/studio/words.js";

export function shape(name, attributes, text = "") {
  const e = document.createElementNS("http://www.w3.org/2000/svg", name);
  for (const [key, value] of Object.entries(attributes)) e.setAttribute(key, value);
  e.textContent = text;
  return e;
}

// curve returns the children of an svg element. Its axis starts at the quarter below the lowest point.
export function curve(points, steps) {
  const low = points.length ? Math.min(0.75, Math.floor(4 * Math.min(...points.map((p) => p.accuracy))) / 4) : 0;
  const x = (p) => 100 * Math.min(1, p.step / Math.max(1, steps)) + "%", y = (share) => 100 * (1 - share) / (1 - low) + "%", last = points.at(-1);
  const levels = low === 0.75 ? [0.8, 0.9, 1] : [0, 0.25, 0.5, 0.75, 1].filter((level) => level >= low);
  return [
    ...levels.flatMap((level) => [shape("line", { class: "level", x1: 0, x2: "100%", y1: y(level), y2: y(level) }), shape("text", { x: -8, y: y(level) }, percent(level))]),
    ...points.slice(1).map((p, i) => shape("line", { x1: x(points[i]), y1: y(points[i].accuracy), x2: x(p), y2: y(p.accuracy) })),
    ...points.map((p) => shape("circle", { cx: x(p), cy: y(p.accuracy), r: p === last ? 5 : 3 })),
  ];
}
