// The project's state, which the page polls, and the actions that change it.

import { ask, tell } from "/studio/api.js";
import { toast } from "/studio/widgets.js";

export const unsorted = "unlabelled"; // the folder of images without a label
export const isUnsorted = (folder) => /^unlabell?ed$/i.test(folder);

export let state = null;
const watchers = [];
let timer = 0, asking = Promise.resolve(), lost = (_error) => {};

// watch calls f after each refresh.
export const watch = (f) => watchers.push(f);
export const whenLost = (f) => { lost = f; };

// refresh asks for the state, and again after a while. Whoever waits for it sees all earlier changes.
export function refresh() {
  asking = asking.then(async () => {
    clearTimeout(timer);
    try {
      state = await ask("/state");
    } catch (error) {
      lost(error);
      if (error.status !== 401) timer = setTimeout(refresh, 1000);
      return;
    }
    lost(null);
    document.body.dataset.task = state.task;
    timer = setTimeout(refresh, document.hidden ? 5000 : state.album.settled ? 1000 : 400);
    for (const f of watchers) f(state);
  }).catch(reportError);
  return asking;
}

// act posts a change and refreshes. It shows an error to the user, and then returns undefined.
export async function act(path, body) {
  try {
    return await tell(path, body);
  } catch (error) {
    toast(error.message, { failed: true });
    return undefined;
  } finally {
    await refresh();
  }
}
