// Folds the daemon's problems into causes, each with the remedies that the daemon offers.
import { groupBy } from "../collections.js";
import { dotted, nameOrCount, someNames } from "../text.js";
import { markOfCode } from "./marks.js";
import { place } from "./places.js";
import { withoutRepeats } from "./repeats.js";

/**
 * Names the rack or enclosure of each silent node whose neighbours there are all silent too.
 * @param {FleetNode[]} nodes
 */
function silentPlaces(nodes) {
  /** @type {Map<string | undefined, string>} */
  const places = new Map();
  const inUse = nodes.filter(node => node.status.applied);
  for (const level of /** @type {const} */ (["chassis", "rack"])) {
    for (const [name, group] of groupBy(inUse, node => place(node)[level])) {
      if (!name || group.length < 2) continue;
      if (group.some(node => node.status.presence !== "Disappeared")) continue;
      const { rack, unit } = place(group[0]);
      const enclosure = `enclosure ${name}${rack && ` in rack ${rack}`}${unit && `, unit ${unit}`}`;
      for (const node of group)
        places.set(node.name, level === "rack" ? `rack ${rack}` : enclosure);
    }
  }
  return places;
}

/**
 * A link cannot carry variables, so a remedy that has some becomes a retry of the job they are from.
 * @param {Remedy} remedy @param {string} [job]
 */
function asAction({ label, request, action = "" }, job) {
  if (request?.vars) return { label: "Retry job", kind: "retry", values: { job } };
  const { kind, ...values } = request ?? { kind: action };
  return { label, kind, values: { ...values, nodes: undefined } };
}

/**
 * Merges equal remedies of several nodes.
 * @param {StatusProblem[]} problems @param {string[]} names
 */
function remediesOf(problems, names) {
  const all = problems.flatMap(({ remedies = [], job }) =>
    remedies.map(one => ({ action: asAction(one, job), nodes: one.request?.nodes ?? names })),
  );
  return [...groupBy(all, one => JSON.stringify(one.action)).values()].map(group => ({
    ...group[0].action,
    nodes: [...new Set(group.flatMap(one => one.nodes))],
  }));
}

/** @param {StatusProblem} problem @param {string[]} names @param {string} [silentPlace] */
function wording({ code, message, hint = "", node, note }, names, silentPlace) {
  if (silentPlace) {
    const title = `None of the ${names.length} nodes of ${silentPlace} answers`;
    return { title, detail: "Check its power and uplink first" };
  }
  if (!names.length) return { title: message, detail: hint };
  const who = nameOrCount(names);
  const many = names.length > 1;
  const detail = many ? someNames(names) : "";
  if (!node) return { title: `${who} ${many ? "are" : "is"} waiting to be accepted`, detail };
  if (code === "Disappeared") return { title: `${who} ${many ? "do" : "does"} not answer`, detail };
  return { title: `${who}: ${message}`, detail: dotted(detail, note) };
}

/** @param {StatusProblem[]} problems @param {FleetNode[]} nodes @returns {Cause[]} */
export function causesOf(problems, nodes) {
  const places = silentPlaces(nodes);
  const pending = nodes.filter(node => node.spec.acceptance === "pending").map(node => node.name);
  /** @param {StatusProblem} problem */
  const placeOf = ({ code, node }) => (code === "Disappeared" ? places.get(node) : "");
  const groups = groupBy(withoutRepeats(problems), one =>
    dotted(one.code, placeOf(one) || one.message, one.note),
  );
  const causes = [...groups].map(([key, group]) => {
    const [first] = group;
    const names =
      first.code === "WaitingForAcceptance" ? pending : group.flatMap(one => one.node || []);
    return {
      key,
      mark: markOfCode(first.code),
      ...wording(first, names, placeOf(first)),
      nodes: names,
      since: group.flatMap(one => one.since || []).sort()[0],
      job: first.job,
      remedies: remediesOf(group, names),
    };
  });
  return causes.sort(
    (a, b) => +(a.mark === "ask") - +(b.mark === "ask") || b.nodes.length - a.nodes.length,
  );
}
