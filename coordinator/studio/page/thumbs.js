// Thumbnails. They need the secret, so a script fetches them, but for those that have left the page before their turn.

import { make } from "/dash/dom.js";
import { load } from "/studio/api.js";

const atOnce = 4; // of a browser's six connections, so that labels never wait for images
const mostKept = 1500, unreadable = "/studio/unreadable.svg";
const kept = new Map(); // object URLs by an image's stamp, the oldest first
let waiting = [], busy = 0;

const keyOf = (image) => image.stamp ?? `${image.class}/${image.name}`;

function keep(key, url) {
  kept.delete(key);
  kept.set(key, url);
  for (const [old, oldURL] of kept) {
    if (kept.size <= mostKept) break;
    kept.delete(old);
    URL.revokeObjectURL(oldURL);
  }
  return url;
}

async function work() {
  busy++;
  await new Promise(requestAnimationFrame); // by then the new images are on the page
  while ((waiting = waiting.filter(({ img }) => img.isConnected)).length) {
    const { img, image } = waiting.shift();
    try {
      const answer = await load("/thumbnail", { class: image.class, name: image.name });
      img.src = keep(keyOf(image), URL.createObjectURL(await answer.blob()));
    } catch (error) {
      if (error.status) Object.assign(img, { src: unreadable, title: error.message });
      else setTimeout(() => request(img, image), 2000); // the studio is away
    }
  }
  busy--;
}

function request(img, image) {
  waiting.push({ img, image });
  if (busy < atOnce) work();
}

// The browser cannot show every file that the student can be tried on, such as a TIFF.
document.addEventListener("error", ({ target }) => { if (target instanceof HTMLImageElement && !target.src.endsWith(unreadable)) target.src = unreadable; }, true);

// thumb returns an img element with a thumbnail.
export function thumb(image, alt = "") {
  const img = make("img", { alt }), url = image.stamp && kept.get(image.stamp);
  if (url) img.src = keep(image.stamp, url); else request(img, image);
  return img;
}
