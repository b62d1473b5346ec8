// How the studio writes numbers: as the verdict has them.

import { count } from "/dash/dom.js";

// percent rounds halves to even numbers, as Go does.
export function percent(share) {
  const v = 100 * share, up = Math.round(v);
  return (up - v === 0.5 && up % 2 ? up - 1 : up) + "%";
}

export { count };
