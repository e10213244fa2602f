// Sums up the state of a node in one mark and a few words.
import { cached, groupBy } from "../collections.js";
import { isCutOff } from "../state.js";
import { clock, dotted, person, plain } from "../text.js";

/**
 * The gravest comes first. Sign and shape tell them apart; colour only helps.
 * @type {Record<Mark, {sign: string, word: string}>}
 */
export const MARKS = {
  fault: { sign: "!", word: "faulty" },
  away: { sign: "×", word: "away" },
  ask: { sign: "?", word: "to decide" },
  warning: { sign: "!", word: "with a warning" },
  unknown: { sign: "?", word: "not seen" },
  work: { sign: "›", word: "busy" },
  out: { sign: "=", word: "out of service" },
  free: { sign: "", word: "not in use" },
  well: { sign: "", word: "healthy" },
};
const GRAVITY = /** @type {Mark[]} */ (Object.keys(MARKS));

/** @type {Record<string, Mark>} */
let markOfCheck = {};

/** @param {Check[]} checks */
export function setMarks(checks) {
  markOfCheck = Object.fromEntries(checks.map(({ code, mark }) => [code, mark]));
}

/** @type {Record<string, string>} */
const BUSY = {
  Provisioning: "being commissioned",
  Cancelled: "being decommissioned",
  Maintenance: "being worked on",
};

/** @param {FleetNode} node */
export function maintenanceOf({ status: { maintenance } }) {
  if (!maintenance || maintenance.kind === "reboot") return "";
  const until = maintenance.until && `until ${clock(maintenance.until)}`;
  return dotted("maintenance", maintenance.reason, person(maintenance.owner), until);
}

/** @param {FleetNode} node @returns {Generator<[Mark, string]>} */
function* findings(node) {
  const { spec, status, checks = {} } = node;
  const { applied, maintenance } = status;
  // A condition that is no check is only a note.
  for (const { type, reason } of status.conditions) yield [markOfCheck[type] ?? "free", reason];
  for (const { service, message, fault } of status.warnings ?? []) {
    if (fault) yield ["ask", `${service}: ${message}`];
  }
  if (status.presence === "Disappeared") {
    const since = status.last_seen ? ` since ${clock(status.last_seen)}` : "";
    yield [applied ? "away" : "free", `no answer${since}`];
  }
  if (spec.acceptance === "pending") yield ["ask", "waiting to be accepted"];
  for (const [code, title] of Object.entries(checks)) yield [markOfCheck[code] ?? "fault", title];
  for (const [name, service] of Object.entries(status.services)) {
    if (applied && !service.healthy) yield ["fault", `${name}: ${service.message}`];
  }
  if (spec.acceptance === "rejected") yield ["free", "rejected"];
  if (maintenance?.kind === "reboot") {
    yield ["work", "rebooting"];
  } else if (maintenance) {
    yield ["out", maintenanceOf(node)];
  } else if (BUSY[status.lifecycle]) {
    yield ["work", BUSY[status.lifecycle]];
  }
  if (applied?.availability === "drain") yield ["out", "drained"];
  if (applied?.availability === "pause") yield ["out", "paused"];
  yield [applied ? "well" : "free", spec.allocation === "in-service" ? "" : spec.allocation];
}

/** A graver finding takes the mark, but does not hide that the node is out of service. */
export const summary = cached((/** @type {FleetNode} */ node) => {
  const all = [...findings(node)].sort(([a], [b]) => GRAVITY.indexOf(a) - GRAVITY.indexOf(b));
  const [[mark, words]] = all;
  const isOut = all.some(([one]) => one === "out");
  return { mark, words: mark === "out" ? words : dotted(words, maintenanceOf(node)), isOut };
});

/**
 * Like `summary`, but it always has words, and calls nothing healthy while the page is cut off.
 * @param {FleetNode} node @returns {{mark: Mark, words: string}}
 */
export function shownState(node) {
  const { mark, words } = summary(node);
  if (mark !== "well") return { mark, words: words || plain(node.status.lifecycle).toLowerCase() };
  if (isCutOff()) return { mark: "unknown", words: "not known now" };
  return { mark, words: dotted(MARKS.well.word, words) };
}

/** @param {FleetNode} node */
export const roleOf = ({ role, status }) => (status.lifecycle === "Decommissioned" ? "" : role);

/**
 * Counts the nodes by mark, gravest first.
 * @param {FleetNode[]} nodes
 */
export function tally(nodes) {
  const groups = groupBy(nodes, node => summary(node).mark);
  return GRAVITY.map(mark => ({ mark, n: groups.get(mark)?.length ?? 0 })).filter(({ n }) => n);
}

/**
 * Like `tally`, without the healthy and unused nodes.
 * @param {FleetNode[]} nodes
 */
export const deviations = nodes => tally(nodes).filter(({ mark }) => MARKS[mark].sign);

/** @param {ServiceFact} fact */
export const troubleOf = fact => (fact.cause === "stopped" ? "stopped" : "faulty");
