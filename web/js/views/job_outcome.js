// Shows what a job has done: packages, reboots, downtimes, and what needs a person.
import { groupBy, naturalOrder } from "../collections.js";
import { h } from "../dom.js";
import { count, dotted, duration, number, someNames } from "../text.js";
import { card, section, table, warnings, withCode, withNode } from "./parts.js";

/** @param {Downtime} downtime */
const nameOfDown = ({ service, container, node }) =>
  container ? `${service} on ${node}` : service;

/**
 * Adds up the downtimes of each service. Those that did not return come first, then the longest.
 * @param {Downtime[]} downtimes
 */
export function downByService(downtimes) {
  const rows = [...groupBy(downtimes, nameOfDown)].map(([name, times]) => {
    const seconds = times.reduce((sum, one) => sum + (one.seconds ?? 0), 0);
    const length = `${times.some(one => one.at_most) ? "up to " : ""}${duration(seconds * 1000)}`;
    return { name, times, seconds, length, open: times.some(one => !one.until) };
  });
  return rows.sort(
    (a, b) => +b.open - +a.open || b.seconds - a.seconds || naturalOrder(a.name, b.name),
  );
}

/**
 * Returns a short answer and a detail, or nothing if the jobs have not watched the services.
 * @param {Job[]} jobs
 */
function downtimeWords(jobs) {
  const rows = downByService(jobs.flatMap(job => job.summary.downtimes));
  if (!rows.length) return jobs.every(job => job.summary.watched) ? ["Nothing was down"] : [];
  const open = rows.filter(row => row.open).map(row => row.name);
  const [{ name, length }, second] = rows;
  const lead = jobs.every(job => job.ended) ? "not back at the end" : "not back yet";
  return [
    `${count(rows.length, "service was", "services were")} down`,
    open.length ? `${lead}: ${someNames(open)}` : `${second ? "longest: " : ""}${name}, ${length}`,
  ];
}

/**
 * Sums up one or more patches in two lines.
 * @param {Job[]} jobs
 */
export function briefOutcome(jobs) {
  const packages = jobs.reduce((sum, job) => sum + (job.summary.packages ?? 0), 0);
  const rebooted = new Set(jobs.flatMap(job => job.summary.rebooted)).size;
  return [
    dotted(
      `${count(packages, "package")} updated`,
      rebooted ? `${count(rebooted, "node")} rebooted` : "no reboot",
    ),
    dotted(...downtimeWords(jobs)),
  ];
}

/** @param {Job} job */
function outcomeCards(job) {
  const { packages, patched, rebooted, left, unwatched } = job.summary;
  const { reboot_reasons: reasons = [], restarted = [] } = job.summary;
  const [down, detail] = downtimeWords([job]);
  const unknown = unwatched.length > 0 && `not measured for ${someNames(unwatched)}`;
  const cards = [
    packages !== null &&
      card(
        "Packages",
        null,
        `${number(packages)} updated`,
        patched.length > 0 && `on ${someNames(patched)}`,
      ),
    (packages !== null || rebooted.length > 0) &&
      card(
        "Rebooted",
        null,
        rebooted.length ? count(rebooted.length, "node") : "No node",
        someNames(rebooted),
        ...reasons.map(
          one => `${one.rebooted ? "" : "due on "}${someNames(one.nodes)}: ${one.reason}`,
        ),
      ),
    restarted.length > 0 &&
      card(
        "Restarted",
        null,
        count(restarted.length, "host service"),
        ...restarted.map(one => `${one.service} on ${someNames(one.nodes)}`),
      ),
    (down || unknown) && card("Downtime", null, down ?? "Not known", detail, unknown),
    left.length > 0 && card("Left to do", null, count(left.length, "node"), someNames(left)),
  ];
  return cards.some(Boolean) && h("div.cards.outcome", { key: "outcome" }, cards);
}

/** @param {Job["summary"]["notes"]} list */
const named = list => list.map(one => ({ ...one, node: someNames(one.nodes) }));

/** @param {Job} job */
export const jobOutcome = job => [outcomeCards(job), warnings(named(job.summary.attention))];

/** A longer list of packages is closed at first. */
const OPEN_PACKAGES = 20;

/** @param {Job} job */
export function jobPackages({ summary: { changes = [], unlisted_changes: unlisted } }) {
  const total = changes.reduce((sum, group) => sum + group.packages.length, 0);
  const groups = changes.map(({ nodes, packages }) => {
    const title = `${count(packages.length, "package")} on ${someNames(nodes)}`;
    const rows = packages.map(({ name, from, to }) => [name, from || "new", to || "removed"]);
    const list = table("changes", ["Package", "Before", "After"], rows);
    return total > OPEN_PACKAGES
      ? h("details", h("summary", title), list)
      : h("div", h("h3", title), list);
  });
  const rest = !!unlisted && h("p.note", `The job had no room to list ${number(unlisted)} more.`);
  return groups.length > 0 && section("Packages", null, groups, rest);
}

/** @param {Job} job */
export function jobNotes({ summary }) {
  const lines = named(summary.notes).map(one =>
    h("li", withNode(one), h("small", withCode(one.hint))),
  );
  return lines.length > 0 && section("Notes", null, h("ul.lines", lines));
}
