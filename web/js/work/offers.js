// Tells for which nodes an action gets a link. It leaves out work that cannot succeed.
import { hasMajority } from "../fleet/checks.js";
import { state } from "../state.js";

/** @typedef {(node: FleetNode) => boolean} Test */

const DOUBTS = ["IdentityConflict", "HardwareReplaced"];

/** @type {Test} */
const trusted = node => !node.status.conditions.some(({ type }) => DOUBTS.includes(type));
/** @type {Test} */
const answers = node => node.status.presence !== "Disappeared";
const quorums = () => Object.values(state.fleet?.status.services ?? {});
const isGoverned = () => quorums().every(hasMajority);

/**
 * A member that is faulty itself may be repaired, also when no other one may stop.
 * @param {FleetNode} node
 */
function mayStop({ name, status }, leaves = false) {
  const isNeeded = quorums().some(
    ({ needs, reachable, list }) =>
      reachable < (leaves ? needs.to_remove_one : needs.to_stop_one) &&
      list.some(one => one.name === name && one.reachable),
  );
  const facts = Object.values(status.services);
  return !isNeeded || facts.some(fact => !fact.healthy && fact.cause !== "no_majority");
}

/**
 * The job of a reboot or patch returns its node by itself, unless it has failed.
 * @type {Test}
 */
const restarts = ({ status: { maintenance } }) =>
  maintenance?.kind !== "maintenance-enter" &&
  Boolean(state.fleet?.status.running_jobs.some(job => job.id === maintenance?.job));

/** @type {Test} */
export const inUse = node => Boolean(node.status.applied);
/** @type {Test} */
export const unused = node => !inUse(node);
/** @type {Test} */
const serves = node => inUse(node) && ["Allocated", "Maintenance"].includes(node.status.lifecycle);
/** @type {Test} */
export const ready = node => unused(node) && node.spec.acceptance === "accepted";
/** @type {Test} */
export const mayJoin = node => ready(node) && trusted(node) && isGoverned();
/** @type {Test} */
export const examinable = node => inUse(node) && answers(node);
/** @type {Test} */
export const inMaintenance = node =>
  serves(node) && trusted(node) && Boolean(node.status.maintenance) && !restarts(node);
/** @type {Test} */
const inService = node => serves(node) && trusted(node) && !node.status.maintenance && isGoverned();

/** @type {Test} */
export const mayRest = node => inService(node) && mayStop(node);

/**
 * Without a majority, only work on the managers can bring it back.
 * @type {Test}
 */
export const changeable = node =>
  serves(node) &&
  trusted(node) &&
  answers(node) &&
  !restarts(node) &&
  mayStop(node) &&
  (isGoverned() || node.role === "manager");

/** @type {Test} */
export const hasBmc = node => Boolean(node.status.machine) && trusted(node);

/** @type {Test} */
export const mayCycle = node =>
  hasBmc(node) && serves(node) && (!answers(node) || changeable(node));

/** @type {Test} */
export const mayPowerOff = node =>
  hasBmc(node) && node.status.machine?.power !== "off" && (unused(node) || inMaintenance(node));

/** @type {Test} */
export const mayPowerOn = node =>
  hasBmc(node) && (node.status.machine?.power !== "on" || !answers(node));

/** @type {(availability: string) => Test} */
export const isNot = availability => node =>
  inService(node) && node.status.applied?.availability !== availability;
/** @type {(role: string) => Test} */
export const hasRole = role => node =>
  inService(node) && answers(node) && mayStop(node, true) && node.role === role;

/**
 * An update of all nodes leaves out those that are away or in maintenance, and repairs first.
 * @param {FleetNode[]} nodes
 */
export function mayUpdateAll(nodes) {
  const targets = nodes.filter(node => serves(node) && answers(node) && !node.status.maintenance);
  const names = new Set(targets.map(node => node.name));
  const keepsMajorities = quorums().every(
    ({ needs, list }) =>
      list.filter(one => one.reachable || names.has(one.name)).length >= needs.to_stop_one,
  );
  return targets.length > 0 && targets.every(trusted) && keepsMajorities;
}

/** @param {FleetNode[]} nodes */
export const mayUpgrade = nodes =>
  mayUpdateAll(nodes) && quorums().every(one => one.reachable >= one.needs.to_stop_one);
