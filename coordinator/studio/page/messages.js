// The studio runs the code of the commands, whose messages name flags and paths. The page has neither, so it words these messages anew.
import { state } from "/studio/state.js";

/** @type {[RegExp, string][]} */
const wordings = [
  [/more --minutes or more machines give/g, "a longer training time gives"],
  [/more --minutes/g, "a longer training time"],
  [/raise --minutes/g, "choose a longer training time"],
  [/--minutes (\d+(?:\.\d+)?)/g, "a training time of $1 min"],
  [/give --minutes/g, "click Train"],
  [/the network in --start-from/g, "the earlier student"],
  [/ \([^()]*(--[a-z]|docs\/|\b(teacher|student)\.[a-z])[^()]*\)/g, ""],
  [/(^| )--[a-z-]+: /g, "$1"],
  [/,? or [^,;]* ?--[a-z][^,;]*/g, ""],
  [/\b(hf|file):\/\//g, ""],
];
const forCommands = /(^|[ `'])--[a-z]|`(coordinator|worker) |\bdocs\/\S+\.md|shows what it caught/;
const folders = /(?<=^|[ "(])(?:[A-Z]:)?[\\/](?:[^\s\\/]+[\\/])+/g;

// plainly keeps only the names of files, and leaves out the clauses that need a flag. A clause that sends the user to a terminal stays as it is.
export function plainly(message) {
  if (message.startsWith("--hold-out ")) return ""; // the studio has chosen that share, and not the user
  const clauses = (state ? message.replaceAll(state.folder, "/project") : message).split(/; |\n/).flatMap((clause) => {
    if (clause.includes("in a terminal")) return clause;
    const reworded = wordings.reduce((text, [from, to]) => text.replace(from, to), clause).replace(folders, "");
    return forCommands.test(reworded) ? [] : reworded;
  });
  return clauses.join("; ");
}

// reason is plainly for an error, of which something has to be said.
export const reason = (message) => message && (plainly(message) || "this does not work with the settings that the studio was started with");
