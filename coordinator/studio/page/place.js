// Where the user is in the page. The tab keeps that across a reload.

const key = "pupil-place", before = JSON.parse(sessionStorage.getItem(key)) ?? {}, parts = new Map();

// remember registers a function that describes a part of the place. It returns what that function said before the reload, if there was one.
export function remember(name, describe) {
  parts.set(name, describe);
  return before[name];
}

addEventListener("pagehide", () => sessionStorage.setItem(key, JSON.stringify(Object.fromEntries([...parts].map(([name, describe]) => [name, describe()])))));
