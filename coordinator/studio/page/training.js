// Starting a training, and following it.

import { bytes, duration, fill, get, make, say, whole } from "/dash/dom.js";
import { tell } from "/studio/api.js";
import { open } from "/studio/board.js";
import { curve } from "/studio/curve.js";
import { plainly, reason } from "/studio/messages.js";
import { act, refresh, state, watch } from "/studio/state.js";
import { part } from "/studio/task.js";
import { labelTest, wanted } from "/studio/testset.js";
import { thumb } from "/studio/thumbs.js";
import { showView } from "/studio/views.js";
import { button, redraw, toast } from "/studio/widgets.js";
import { capital, count, percent } from "/studio/words.js";

const times = [[2, "2 minutes"], [5, "5 minutes"], [15, "15 minutes"], [30, "half an hour"], [60, "an hour"], [180, "3 hours"], [480, "overnight"]];
const form = get("begin");
let overrides = null; // keys of the job, with the user's values
let updating = false; // the open dialog is for an update, whose only choice is its time
let drafts = []; // the images that had one when the dialog was opened
let reopen = () => {}; // opens the dialog again, as it was opened last
let before = null; // the training at the last refresh

// settings shows what was chosen for a training, with fields for other values.
export function settings(made) {
  overrides ??= state.choices.overrides ?? {};
  const others = Object.keys(overrides).filter((key) => !made.some((s) => s.key === key)).map((key) => ({ key, value: "", why: "" }));
  fill(get("settings"), [...made, ...others].map(({ key, value, why }) => {
    const field = make("input", { "aria-label": key, placeholder: value, autocomplete: "off", spellcheck: "false" });
    field.value = overrides[key] ?? "";
    field.addEventListener("change", () => {
      if (field.value.trim()) overrides[key] = field.value.trim(); else delete overrides[key];
    });
    return make("tr", {}, make("th", { scope: "row", text: key }), make("td", {}, field), make("td", { className: "why", text: why }));
  }));
}

// lacking says why there can be no training yet; "": there can.
function lacking({ classes, album }) {
  if (part()) return part().lacking(state);
  const taught = album.unsorted > 0 && !["off", "failed"].includes(album.teacher.stage);
  return album.by_words || classes.filter((c) => c.pictures > (taught ? 0 : 1)).length > 1 ? "" : "First label images of at least two classes.";
}

// drawChecks says in the dialog what would stop the training, what the student would not learn, and what the test set needs. All that can change while the
// dialog is open, since new images are read in the background.
function drawChecks() {
  const { album, classes } = state, obstacle = lacking(state), need = wanted(state);
  const omitted = part()?.omitted(state) ?? classes.filter((c) => !c.pictures && !album.by_words).map((c) => c.name);
  const leave = (text, work) => button(text, () => { get("plan").close(); work(); });
  const note = (text, ...buttons) => make("li", { className: "note offer" }, make("span", { text }), make("span", { className: "row" }, ...buttons));
  redraw(get("plan-checks"), [obstacle, omitted, drafts], () => [
    obstacle && note(obstacle, leave("Label images", open), ...part()?.remedies(state) ?? []),
    !obstacle && omitted.length && note(`The student will not know ${omitted.join(", ")}, of which there is no example.`, leave("Label images", open)),
    drafts.length && note(`${count(drafts.length, "image has", "images have")} a draft, which the student learns only if you accept it.`, leave("Open", () => part().openImage(drafts[0]))),
  ].filter(Boolean));
  const late = need?.first && get("start").value === "further", advised = need && !late; // the student that goes on has learned the images to draw from
  const why = late ? "There is no test set yet. One that you draw now can measure only a student that starts afresh." : need?.why;
  redraw(get("plan-test"), [need, late], () => (!need ? [] : [make("span", { text: why }), button(`${need.text} first`, async () => {
    get("plan").close();
    if (await labelTest(need.draw)) reopen();
  }, { className: advised ? "main" : "" })]));
  get("start-training").className = advised ? "" : "main";
  get("from").hidden = get("plan-test").hidden = get("start-training").disabled = Boolean(obstacle);
}

// longer returns the training time to suggest after one that was too short.
export const longer = (minutes) => Number(times.find(([value]) => Number(value) >= Math.max(15, 2 * minutes))?.[0] ?? minutes);

// plan asks where the student must run, and how long the training may take.
export async function plan(start, minutes = state.choices.minutes) {
  drafts = await part()?.drafted().catch(() => []) ?? []; // the page says elsewhere that the studio is away
  const { choices, album, shown, cluster } = state, labels = album.pictures - album.unsorted, option = ([value, text]) => make("option", { value, text });
  fill(get("minutes"), (times.some(([value]) => value === minutes) ? times : [...times, [minutes, minutes + " min"]]).map(option));
  fill(get("start"), [["known", "pretrained"], ...shown ? [["further", `student ${shown}`]] : [], ["random", "random weights"]].map(option));
  get("minutes").value = minutes;
  get("where").hidden = get("matters").hidden = get("start").hidden = get("start-label").hidden = updating = start === "update";
  get("start").value = updating ? "further" : start ?? (choices.known ? "known" : "random");
  form.elements.where.value = choices.where || "phone";
  for (const box of form.elements.matters) box.checked = (choices.matters ?? "").split(",").includes(box.value);
  get("where").disabled = get("start").value !== "known";
  const guesses = album.unsorted && !["off", "failed"].includes(album.teacher.stage) ? `, and from the teacher's guesses for ${count(album.unsorted, "unsorted image")}` : "";
  say(get("from"), `It ${updating ? "keeps its size and settings, and " : ""}learns from ${part()?.learnsFrom(state) ?? count(labels, "label") + guesses}. ${cluster ? `The cluster at ${cluster} trains it.` : "You can keep labelling in the meantime."}`);
  say(get("plan-error"), "");
  reopen = () => plan(start, minutes);
  drawChecks();
  say(get("plan-title"), updating ? `Update student ${shown}` : "Train the student");
  say(get("start-training"), updating ? "Update" : "Train");
  get("plan").showModal();
  form.querySelector(".main").focus();
}

const underWay = () => state.training && state.training.stage !== "failed";

get("go").addEventListener("click", () => (underWay() ? showView("train") : plan()));
get("plan-no").addEventListener("click", () => get("plan").close());
get("start").addEventListener("change", () => {
  get("where").disabled = get("start").value !== "known";
  drawChecks();
});
get("recover-label").addEventListener("click", () => open());
get("recover-train").addEventListener("click", () => plan());
get("stop").addEventListener("click", () => act("/stop"));
form.addEventListener("submit", async (event) => {
  event.preventDefault();
  const start = get("start").value, known = start === "further" ? state.choices.known : start === "known";
  const matters = new FormData(form).getAll("matters").join();
  try {
    await tell("/choices", { minutes: Number(get("minutes").value), known, where: form.elements.where.value, matters, overrides: overrides ?? state.choices.overrides });
    await tell("/train", { further: start === "further", update: updating });
  } catch (error) {
    say(get("plan-error"), `${capital(error.message)}.`);
    return;
  }
  get("plan").close();
  await refresh();
  showView("train");
  get("train").scrollTop = 0;
});

const amountOf = ({ done, total, unit }) => (unit === "kB" ? `${bytes(1000 * done)} of ${bytes(1000 * total)}` : `${whole(done)} of ${whole(total)} ${unit}`);

/** @returns {[text: string, share: number]} */
function stageOf(t) {
  switch (t.stage === "training" && !t.step && t.doing ? "preparing" : t.stage) {
    case "preparing": return [t.doing ? `${capital(t.doing)}${t.total ? `: ${amountOf(t)}` : " …"}` : "Getting ready …", t.total ? t.done / t.total : 0];
    case "training": return [!t.step ? "Starting …" : t.stopping ? "Stopping, with the best student so far …" : `Training: ${duration(t.left)} left`, t.steps ? t.step / t.steps : 0];
    case "judging": return ["Measuring the student …", 1];
    default: return ["Training failed", 0];
  }
}

// measures says what the curve is measured on, and what the images below it are.
const measures = {
  "test": ["on the test set", "Its answers for test images"],
  "held-out": ["on held-out images", "Its answers for held-out images"],
  "guesses": ["against the teacher's guesses; a test set would show how right it is", "Its answers, compared with the teacher's guesses"],
  "training": ["on images that it learns from; a test set would show how it does on new ones", "Its answers for images that it learns from"],
};

function sample(a) {
  const said = a.guesses?.[0]?.class;
  return make("li", { className: !said ? "" : a.right ? "right" : "wrong" }, thumb(a, a.name), make("span", { text: said ? (a.right ? "✓ " : "✗ ") + said : "" }));
}

function drawTraining(t) {
  const [text, share] = stageOf(t), failed = t.stage === "failed", [measure, title] = measures[t.measure] ?? [];
  say(get("stage"), text);
  const progress = get("training-progress");
  progress.hidden = failed;
  progress.firstElementChild.style.width = 100 * share + "%";
  progress.setAttribute("aria-valuenow", Math.round(100 * share));
  get("so-far").className = failed ? "error" : "";
  const last = t.accuracies.at(-1), metric = part()?.metric ?? "accuracy";
  redraw(get("so-far"), [t.error, last, measure], () => (failed ? [`${capital(reason(t.error))}.`] : last ? [make("b", { text: percent(last.accuracy) }), `${metric} so far, ${measure}`] :
    measure ? [`The first checkpoint will show the ${metric} ${measure}.`] : []));
  get("curve").toggleAttribute("hidden", failed || !measure);
  redraw(get("curve"), [t.accuracies, t.steps], () => curve(t.accuracies, t.steps));
  get("samples-title").hidden = get("samples").hidden = failed || !measure;
  say(get("samples-title"), title ?? "");
  get("samples").classList.toggle("unsure", t.measure === "guesses"); // to differ from a guess is no mistake
  Object.assign(get("stop"), { hidden: t.stage === "judging", disabled: t.stopping && !failed });
  say(get("stop"), failed ? "OK" : t.stage === "training" && t.step ? "Stop now, and keep the best" : "Cancel");
  redraw(get("samples"), t.samples, () => t.samples.map(part()?.sample ?? sample));
  get("recover").hidden = !failed;
  const notices = t.notices.map(plainly).filter(Boolean);
  get("notes").hidden = !notices.length;
  redraw(get("notices"), notices, () => notices.map((notice) => make("li", { text: notice })));
}

watch((s) => {
  const t = s.training, share = t?.steps ? percent(t.step / t.steps) : "…";
  get("under-way").hidden = !t;
  get("no-student").hidden = Boolean(t || s.shown);
  say(get("missing"), lacking(s));
  redraw(get("go"), underWay() ? share : "", () => (underWay() ? [make("span", { className: "wide", text: "Training " }), share] : ["Train", make("span", { className: "wide", text: " the student" })]));
  document.title = t?.steps && underWay() ? `${share} trained · Pupil` : "Pupil";
  if (t) drawTraining(t);
  if (get("plan").open) drawChecks();
  if (before && get("train").hidden) {
    if (!t && s.students.includes(before.number)) toast(`Student ${before.number} is ready${s.shown === before.number ? "" : `, but student ${s.shown} stays in use`}.`);
    if (t?.stage === "failed" && before.stage !== "failed") toast("Training failed. Click Results to see why.", { failed: true });
  }
  before = t;
});
