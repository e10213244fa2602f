// Tells each trouble of a node once. A stopped engine makes every service on it unhealthy, and the
// job that found it leaves a condition with the same words.
import { groupBy } from "../collections.js";

/** @param {StatusProblem} problem */
function parse({ message }) {
  const [service, ...rest] = message.split(": ");
  return { service, findings: rest.join(": ").split("; ") };
}

/**
 * Joins unhealthy services that share a finding. Their other findings become a note.
 * @param {StatusProblem[]} unhealthy @returns {StatusProblem[]}
 */
function joinServices(unhealthy) {
  const all = unhealthy.flatMap(one => [...new Set(parse(one).findings)]);
  /** @param {string} finding */
  const isShared = finding => all.indexOf(finding) !== all.lastIndexOf(finding);
  const groups = groupBy(unhealthy, one => parse(one).findings.find(isShared) ?? one);
  return [...groups].map(([shared, group]) => {
    if (group.length === 1) return group[0];
    const parsed = group.map(parse);
    const notes = parsed.flatMap(({ service, findings }) =>
      findings.filter(one => one !== shared).map(one => `${service}: ${one}`),
    );
    const message = `${parsed.map(one => one.service).join(", ")}: ${shared}`;
    return { ...group[0], message, note: notes.join("; ") };
  });
}

/**
 * Gives the problem the time, job and further remedies of a condition that repeats it.
 * @param {StatusProblem} problem @param {StatusProblem} condition
 */
function absorb(problem, { since, job, remedies = [] }) {
  const all = [...(problem.remedies ?? []), ...remedies];
  const groups = groupBy(all, one => JSON.stringify(one.request ?? one.action));
  return { since, job, ...problem, remedies: [...groups.values()].map(([first]) => first) };
}

/** @param {StatusProblem[]} problems */
function foldNode(problems) {
  const unhealthy = problems.filter(one => one.code === "Unhealthy");
  if (!unhealthy.length) return problems;
  /** @param {string} part */
  const isTold = part => unhealthy.some(one => one.message.includes(part));
  const others = problems.filter(one => !unhealthy.includes(one));
  const repeats = others.filter(one => one.job && one.message.split("; ").every(isTold));
  return [
    ...joinServices(unhealthy).map(one => repeats.reduce(absorb, one)),
    ...others.filter(one => !repeats.includes(one)),
  ];
}

/** @param {StatusProblem[]} problems */
export const withoutRepeats = problems =>
  [...groupBy(problems, one => one.node).values()].flatMap(foldNode);
