// The boxes that the page shows for an image. Until the user accepts the image, changes are a draft, which only the browser has.
import { get } from "/dash/dom.js";
import { tell } from "/studio/api.js";
import { idOf } from "/studio/grid.js";

const prefix = "pupil-draft ", acceptedKey = "pupil-accepted", mostAccepted = 200;

export const pathOf = (p) => ({ class: p.class, name: p.name });
export const draftKey = (p) => `${prefix}${idOf(p)} ${p.stamp}`;
export const draftOf = (p) => JSON.parse(localStorage.getItem(draftKey(p)));
export const keepDraft = (p, draft) => (draft ? localStorage.setItem(draftKey(p), JSON.stringify(draft)) : localStorage.removeItem(draftKey(p)));

// boxesOf returns an image's draft, or its label, or else the guesses that are as sure as the slider demands.
export const boxesOf = (p) => draftOf(p)?.boxes ?? [...p.boxes, ...p.faint ?? []].filter((b) => !b.score || 100 * b.score >= get("sure").valueAsNumber);

// awaitsGuesses reports whether an image's boxes are about to change.
export const awaitsGuesses = (p) => p.pending && !draftOf(p);

const draftKeys = () => Object.keys(localStorage).filter((key) => key.startsWith(prefix));

// drafted returns the project's images that have a draft.
export async function drafted() {
  const ids = new Set(draftKeys().map((key) => key.slice(prefix.length, key.lastIndexOf(" "))));
  const paths = [...ids].map((id) => ({ class: id.slice(0, id.indexOf("/")), name: id.slice(id.indexOf("/") + 1) }));
  return paths.length ? (await tell("/boxes/show", paths)).filter(draftOf).map(pathOf) : [];
}

// renameInDrafts gives the boxes of a class its new name.
export function renameInDrafts(from, to) {
  for (const key of draftKeys()) {
    const { version, boxes } = JSON.parse(localStorage.getItem(key));
    localStorage.setItem(key, JSON.stringify({ version, boxes: boxes.map((b) => (b.class === from ? { ...b, class: to } : b)) }));
  }
}

const accepted = () => JSON.parse(localStorage.getItem(acceptedKey)) ?? [];

// noteAccepted keeps the boxes of a draft that has been saved, for followUndo.
export const noteAccepted = (p, boxes) => localStorage.setItem(acceptedKey, JSON.stringify([...accepted(), [draftKey(p), boxes]].slice(-mostAccepted)));

// followUndo gives an image its draft back if its acceptance was undone, and takes that draft away again after a redo.
export function followUndo(p) {
  const boxes = new Map(accepted()).get(draftKey(p)), draft = draftOf(p);
  if (boxes && !p.done && !draft) keepDraft(p, { version: p.version, boxes });
  if (p.done && JSON.stringify(draft?.boxes) === JSON.stringify(boxes)) keepDraft(p, null);
}
