// Tells what the caller's roles and scope allow. The daemon checks each request again.
import { state } from "../state.js";
import { plain } from "../text.js";

/** @type {Route} */
const START_JOB = "POST /v1/jobs";
const CHOOSES_MACHINE = ["add", "move", "forget-hostkey"];

/** @param {string} right */
export const has = right => Boolean(state.fleet?.me.rights.includes(right));

const hasRole = () => Boolean(state.fleet?.me.roles.length);

/** @param {string[]} names */
const inScope = names => names.every(name => state.fleet?.me.nodes?.includes(name) ?? true);

/**
 * @param {string} kind @param {string[]} names the nodes, or none for all of them
 * @param {Method} [method] the default starts a job
 */
export function mayDo(kind, names, method) {
  if (!state.fleet) return true;
  const { me, nodes } = state.fleet;
  if (me.read_only && !hasRole()) return true; // It may ask for previews.
  const route = method?.route ?? START_JOB;
  if (!me.routes.includes(route) || !inScope(names)) return false;
  if (!hasRole()) return true;
  const jobKind = ["patch-services", "patch-kernels"].includes(kind) ? "patch" : kind;
  if (route === START_JOB) return me.job_kinds.includes(jobKind) && (!me.scope || names.length > 0);
  if (me.scope && has("run-jobs") && CHOOSES_MACHINE.includes(kind)) return false;
  const isMember = (/** @type {string} */ name) =>
    nodes.some(node => node.name === name && node.status.applied);
  return !method?.editsRecords || has("edit-members") || !names.some(isMember);
}

/** @param {string} kind @param {string} key the name of a field */
export function maySet(kind, key) {
  if (!hasRole()) return true;
  if (["vars", "take_vars"].includes(key)) return has("set-variables");
  const moves = kind === "update" && ["host_group", "capabilities"].includes(key);
  return !(moves || key === "wipe") || has("change-members");
}

/** @param {Job} job */
const namesOf = job => job.nodes.map(node => node.name);

/**
 * A caller may cancel, pause, resume or retry only a job that it could have started.
 * @param {Job} job
 */
export const maySteer = job =>
  mayDo(job.kind, namesOf(job)) && Object.keys(job.request).every(key => maySet(job.kind, key));

/** @param {Job} job */
export const mayReadLog = job =>
  has("read-logs") && inScope(namesOf(job)) && (!state.fleet?.me.scope || job.nodes.length > 0);

/** @param {Me} me */
export const roleOf = ({ roles, scope, read_only: readOnly }) =>
  [roles.join(", ") || (readOnly && "read-only"), plain(scope?.host_group), scope?.selector]
    .filter(Boolean)
    .join(" of ");
