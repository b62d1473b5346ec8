// The studio's HTTP interface. Each request carries the secret from the page's address. The browser keeps it for this origin, port included, so that a
// second tab works too.

import { bearer, said } from "/dash/stream.js";
import { reason } from "/studio/messages.js";

const key = "pupil-studio", secretKey = "pupil-studio-secret";

export class Refused extends Error {
  constructor(status, text) { super(text); this.status = status; }
}

export async function sha256(blob) {
  const sum = new Uint8Array(await crypto.subtle.digest("SHA-256", await blob.arrayBuffer()));
  return Array.from(sum, (b) => b.toString(16).padStart(2, "0")).join("");
}

// send derives a new token if the studio has been restarted; see guard.go.
async function send(path, options) {
  const attempt = () => fetch(path, { cache: "no-store", ...options, headers: bearer(localStorage.getItem(key)) }).catch((error) => {
    throw error instanceof TypeError ? new Error("Pupil is not responding. Start the studio again, and repeat that") : error;
  });
  let answer = await attempt();
  const nonce = answer.headers.get("Pupil-Nonce"), secret = localStorage.getItem(secretKey);
  if (nonce && secret) {
    localStorage.setItem(key, (await sha256(new Blob([secret, nonce]))).slice(0, 32));
    answer = await attempt();
  }
  if (!answer.ok) throw new Refused(answer.status, reason(await said(answer)));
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
  await ask("/secret").then((secret) => localStorage.setItem(secretKey, secret), () => {}); // the next request reports a failure
}
