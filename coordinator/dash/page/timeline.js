// Where a run's time went: a row for each worker, in which each phase is as wide as it was long, and as full as the worker was busy.

import { duration, fill, get, make, percent } from "/dash/dom.js";

const busy = (work, seconds) => (work?.threads && seconds ? Math.min(1, (work.cpu_seconds ?? 0) / seconds / work.threads) : 0);

// row draws the phases, of each of which pick chooses the work.
function row(label, phases, pick) {
  const cells = phases.map((phase) => {
    const share = busy(pick(phase), phase.seconds), level = make("i");
    const cell = make("span", { "data-phase": phase.name, title: `${phase.name}: ${duration(phase.seconds)}, ${percent(share)} busy` }, level);
    cell.style.flexGrow = String(1000 * phase.seconds);
    level.style.height = 100 * share + "%";
    return cell;
  });
  return [make("span", { text: label }), make("div", {}, ...cells)];
}

function legend(name, phases) {
  const sum = (value) => phases.reduce((total, phase) => total + (phase.name === name ? value(phase) : 0), 0);
  const offered = sum((p) => p.seconds * (p.threads ?? 0)), used = sum((p) => p.cpu_seconds ?? 0);
  const text = `${name} ${duration(sum((p) => p.seconds))}` + (offered ? `, ${percent(Math.min(1, used / offered))} busy` : "");
  return make("li", { "data-phase": name }, make("i"), text);
}

// draw shows a timeline, which may be null.
export function draw(timeline) {
  const phases = timeline?.phases ?? [];
  const workers = [...new Set(phases.flatMap((p) => (p.workers ?? []).map((w) => w.worker)))].sort((a, b) => a.localeCompare(b, "en", { numeric: true }));
  fill(get("timeline"), workers.flatMap((id) => row(id, phases, (p) => p.workers?.find((w) => w.worker === id))));
  fill(get("phases"), [...new Set(phases.map((p) => p.name))].map((name) => legend(name, phases)), get("no-phases"));
}
