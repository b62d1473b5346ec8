// One image at a time, large, with arrows and digits. It keeps its own list, which does not change while the teacher sorts again.

import { get, say, whole } from "/dash/dom.js";
import { load, tell } from "/studio/api.js";
import { chips, classOf, labelling, meant, typesName } from "/studio/labels.js";
import { isUnsorted, refresh, state, watch } from "/studio/state.js";
import { redraw } from "/studio/widgets.js";
import { capital, percent } from "/studio/words.js";

const dialog = get("viewer");
let images = [], at = 0, blind = false, shown = "";
let labelled = []; // for undo: each place, with the image as it was
let queue = Promise.resolve();

// inTurn runs what keys ask for in their order, so that each of several quick digits gets its own image.
function inTurn(work) {
  queue = queue.then(async () => {
    if (!dialog.open) return;
    say(get("viewer-error"), "");
    await work();
    await draw();
  }).catch((error) => say(get("viewer-error"), capital(error.message)));
}

// view shows images from one of them on, and returns when the user is done.
export async function view(list, from = 0) {
  if (!list.length || dialog.open) return;
  [images, at, labelled, shown, blind] = [[...list], from, [], "", list.every((p) => p.waiting)];
  dialog.showModal();
  inTurn(() => {});
  await new Promise((done) => dialog.addEventListener("close", done, { once: true }));
  await queue;
}

function caption(p) {
  if (!p.class) return "Removed";
  if (p.waiting) return "What is this?";
  if (!isUnsorted(p.class)) return p.class;
  return p.guess ? `${p.guess}? ${percent(p.sure ?? 0)}` : "Unsorted";
}

const drawChips = () => redraw(get("viewer-chips"), state.order, () => chips((name) => inTurn(() => give(name))));

async function draw() {
  const p = images[at], large = get("large");
  say(get("viewer-title"), caption(p));
  say(get("viewer-place"), `${blind ? "Test image" : p.name + " ·"} ${whole(at + 1)} of ${whole(images.length)}`);
  get("viewer-progress").style.width = 100 * (at + 1) / images.length + "%";
  drawChips();
  if (shown === p.stamp) return;
  URL.revokeObjectURL(large.src);
  large.removeAttribute("src");
  large.alt = p.name;
  shown = "";
  if (!p.class) return;
  large.src = URL.createObjectURL(await (await load("/thumbnail", { class: p.class, name: p.name, large: 1 })).blob());
  shown = p.stamp;
}

const step = (by) => { at = Math.max(0, Math.min(images.length - 1, at + by)); };

// give labels the image, or for "" removes it, and moves on.
async function give(typed) {
  const p = images[at], same = (name) => name.toLowerCase() === typed.toLowerCase();
  if (p.class && (p.waiting || !same(p.class))) {
    const [moved] = await tell(...labelling([p], () => typed));
    if (p.test || moved.class !== p.class) labelled.push([at, p]);
    images[at] = { ...p, ...moved, waiting: false };
    if (!state.order.some(same)) await refresh();
  }
  if (!blind) return step(1);
  const next = [...images.slice(at), ...images].find((image) => image.waiting);
  if (next) at = images.indexOf(next); else dialog.close();
}

async function undo() {
  if (!labelled.length) return;
  const [place, p] = labelled.at(-1);
  await tell("/undo", { picture: { class: p.class, name: p.name }, test: Boolean(p.test) });
  labelled.pop();
  images[at = place] = p;
}

dialog.addEventListener("keydown", (event) => {
  const field = get("viewer-as"), { key } = event;
  if (event.target === field) return;
  if (typesName(event)) { field.focus(); return; }
  const remove = () => give(""), arrow = { ArrowLeft: () => step(-1), ArrowRight: () => step(1) }[key];
  const work = event.ctrlKey || event.metaKey || event.altKey ? key === "z" && undo :
    arrow ?? (/^\d$/.test(key) ? () => classOf(key) && give(classOf(key)) : { Delete: remove, Backspace: remove }[key]);
  if (!work) return;
  event.preventDefault();
  if (arrow || !event.repeat) inTurn(work);
});
get("viewer-form").addEventListener("submit", (event) => {
  event.preventDefault();
  const name = get("viewer-as").value.trim();
  get("viewer-as").value = "";
  get("viewer-stage").focus();
  if (name) inTurn(async () => await meant(name) && give(name));
});
for (const [id, work] of Object.entries({ back: () => step(-1), next: () => step(1), remove: () => give(""), undo })) {
  get(`viewer-${id}`).addEventListener("click", () => inTurn(work));
}
get("viewer-close").addEventListener("click", () => dialog.close());
watch(drawChips);
