// How the studio writes numbers and names.

import { count } from "/dash/dom.js";

// percent rounds halves to even numbers, as the verdict does.
export function percent(share) {
  const v = 100 * share, up = Math.round(v);
  return (up - v === 0.5 && up % 2 ? up - 1 : up) + "%";
}

export const capital = (text) => text[0].toUpperCase() + text.slice(1);

export { count };

// amount is a cost in megabytes or milliseconds, which may be unknown.
export const amount = (v) => (v === undefined ? "–" : v.toFixed(v < 10 ? 1 : 0));
