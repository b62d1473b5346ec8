// The studio's HTTP interface. Each request carries the secret from the page's address. The browser keeps it for this origin, port included, so that a
// second tab works too.

import { bearer, said } from "/dash/stream.js";

const key = "pupil-studio";

export class Refused extends Error {
  constructor(status, text) { super(text); this.status = status; }
}

async function send(path, options) {
  const answer = await fetch(path, { cache: "no-store", ...options, headers: bearer(localStorage.getItem(key)) });
  if (!answer.ok) throw new Refused(answer.status, await said(answer));
  return answer;
}

export const ask = async (path, values) => (await send(values ? `${path}?${new URLSearchParams(values)}` : path)).json();
export const tell = async (path, body = {}) => (await send(path, { method: "POST", body: JSON.stringify(body) })).json();
export const post = async (path, blob, signal) => (await send(path, { method: "POST", body: blob, signal })).json();
export const load = async (path, values, signal) => send(`${path}?${new URLSearchParams(values ?? {})}`, { signal, cache: "default" });

// enter takes the secret from the address. The one that a browser was opened with is good for one time.
export async function enter() {
  const [, kind, value] = location.hash.match(/^#(token|key)=(.+)$/) ?? [];
  if (kind === "token") localStorage.setItem(key, value);
  if (kind) history.replaceState(null, "", "/");
  if (kind === "key") await tell("/enter", value).then((token) => localStorage.setItem(key, token), () => {}); // a used key: another tab may have the token
}
