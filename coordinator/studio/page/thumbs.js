// Thumbnails. They need the secret, so a script fetches them, but for those that have left the page before their turn.

import { make } from "/dash/dom.js";
import { load } from "/studio/api.js";

const atOnce = 4; // of a browser's six connections, so that labels never wait for pictures
const mostKept = 1500;
const kept = new Map(); // object URLs by a picture's stamp, the oldest first
let waiting = [], busy = 0;

const keyOf = (picture) => picture.stamp ?? `${picture.class}/${picture.name}`;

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
    const { img, picture } = waiting.shift();
    try {
      const answer = await load("/thumbnail", { class: picture.class, name: picture.name });
      img.src = keep(keyOf(picture), URL.createObjectURL(await answer.blob()));
    } catch (error) {
      img.parentElement?.setAttribute("title", error.message);
    }
  }
  busy--;
}

// thumb is an image of a picture.
export function thumb(picture, alt = "") {
  const img = make("img", { alt }), url = picture.stamp && kept.get(picture.stamp);
  if (url) {
    img.src = keep(picture.stamp, url);
  } else {
    waiting.push({ img, picture });
    if (busy < atOnce) work();
  }
  return img;
}
