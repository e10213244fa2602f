// Sums up the state of the swarm's services, and groups them by stack.
import { groupBy, naturalOrder } from "../collections.js";
import { isCutOff, state } from "../state.js";

/** @param {WorkloadReport} report */
export const isCurrent = report => report.current && !isCutOff() && !state.view.problem;

/** @param {Workload} workload */
export const isShort = ({ running, wanted }) => running < wanted;

/** @param {Workload} workload @param {WorkloadReport} report @returns {[Mark, string]} */
export function stateOf(workload, report) {
  if (!isCurrent(report)) return ["unknown", "not known now"];
  if (workload.updating) return ["work", "being updated"];
  if (isShort(workload))
    return workload.running ? ["warning", "lacks replicas"] : ["fault", "down"];
  return workload.wanted ? ["well", "running"] : ["free", "idle"];
}

/** @param {Workload} workload */
export const nameInStack = ({ name, stack }) =>
  stack && name.startsWith(`${stack}_`) ? name.slice(stack.length + 1) : name;

/**
 * Services that lack replicas come first, and so do their stacks.
 * @param {Workload[]} workloads
 */
export function byStack(workloads) {
  const sorted = [...workloads].sort(
    (a, b) => +isShort(b) - +isShort(a) || +!a.stack - +!b.stack || naturalOrder(a.name, b.name),
  );
  return [...groupBy(sorted, one => one.stack)];
}
