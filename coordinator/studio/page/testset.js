// The test set: drawing it, and labelling it without guesses.

import { get, say, whole } from "/dash/dom.js";
import { actions, grid, open } from "/studio/board.js";
import { act, state, watch } from "/studio/state.js";
import { part } from "/studio/task.js";
import { toast } from "/studio/widgets.js";
import { count } from "/studio/words.js";

// wanted returns what the test set needs, as a reason, a button's text and the images to draw; null: nothing. first says that it is yet to be begun.
export function wanted({ album: { test, unsorted } }) {
  const label = (n) => (unsorted || test.waiting || test.guessed ? `Label ${count(n, "test image")}` : `Set ${count(n, "test image")} aside`);
  if (test.waiting) return { why: `${count(test.waiting, "test image has", "test images have")} no label yet.`, text: label(test.waiting), draw: 0 };
  if (!test.labelled && test.more) {
    return { why: "There is no test set yet. Only random images that no model trains on show the accuracy to expect.", text: label(test.more), draw: test.more, first: true };
  }
  return test.due ? { why: "The test set lacks its share of the new images.", text: label(test.due), draw: test.due } : null;
}

// labelTest draws some images, and asks for the labels of all that wait. It reports whether it got them.
export async function labelTest(draw) {
  const before = state.album.test.labelled;
  if (draw) {
    const slow = setTimeout(() => toast("Reading all images, to draw from them …"), 1000), drawn = await act("/test/draw", { count: draw, drafts: await part()?.drafted() });
    clearTimeout(slow);
    if (!drawn) return false;
    const kept = state.album.test.labelled - before;
    toast(`${count(drawn, "image")} moved to the test set${!kept ? "" : kept === drawn ? ", with their labels" : `, ${whole(kept)} with their labels`}.`);
  }
  if (!state.album.test.waiting) return true;
  if (part()) return part().labelTest().then(() => false);
  await open({ show: "test" });
  await actions.view(grid.cells.map((c) => c.image).filter((p) => p.waiting), 0);
  return !state.album.test.waiting;
}

const next = () => wanted(state) ?? { text: `Add ${whole(state.album.test.more)} more`, draw: state.album.test.more };

get("test-more").addEventListener("click", () => labelTest(next().draw));
watch(({ album: { test } }) => {
  Object.assign(get("test-more"), { disabled: !test.waiting && !test.more, className: !wanted(state) ? "" : next().draw ? "main draws" : "main" });
  say(get("test-more"), get("test-more").disabled ? "Needs more new images" : next().text);
});
