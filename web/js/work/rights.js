// Tells what the caller's roles and scope allow. The daemon checks each request again.
import { state } from "../state.js";
import { plain } from "../text.js";

/**
 * The rights that actions need. An action without a row starts a job of its name.
 * @type {[RegExp, string][]}
 */
const ACTION_RIGHTS = [
  [/^(accept|reject|forget-hostkey)$/, "accept-nodes"],
  [/^(add|label|allocate|move)$/, "edit-nodes"],
  [/^(rename|confirm-hardware)$/, "identify-nodes"],
  [/^rm$/, "remove-nodes"],
  [/^discover$/, "discover"],
  [/^disk$/, "examine-nodes"],
  [/^(un)?(mute|dismiss)$/, "mute-checks"],
  [/^variables$/, "set-variables"],
  [/^adopt-look$/, "adopt"],
  [/^backup-fetch$/, "fetch-backups"],
  [/^backup-/, "manage-backups"],
  [/^(rotate-sealing-key|patch-(policy|resume|off)|notification-test)$/, "change-cluster"],
  [/^guards-(on|off)$/, "change-cluster"],
  [/^bmc-/, "manage-bmcs"],
  [/^controller-/, "manage-controllers"],
  [/^(resume|retry|unpause)$/, "run-jobs"],
  [/^(cancel|job-pause)$/, "stop-jobs"],
];
const CHOOSES_MACHINE = ["add", "move", "forget-hostkey"];

/** @param {string} right */
export const has = right => Boolean(state.fleet?.me.rights.includes(right));

const hasRole = () => Boolean(state.fleet?.me.roles.length);

/** @param {string[]} names */
const inScope = names => names.every(name => state.fleet?.me.nodes?.includes(name) ?? true);

/** @param {string} kind @param {string[]} names the nodes, or none for all of them */
export function mayDo(kind, names) {
  if (!state.fleet || !hasRole()) return true;
  const { me, nodes } = state.fleet;
  const right = ACTION_RIGHTS.find(([pattern]) => pattern.test(kind))?.[1];
  if (!inScope(names)) return false;
  const jobKind = ["patch-services", "patch-kernels"].includes(kind) ? "patch" : kind;
  if (!right) return me.job_kinds.includes(jobKind) && (!me.scope || names.length > 0);
  if (me.scope && has("run-jobs") && CHOOSES_MACHINE.includes(kind)) return false;
  const isMember = (/** @type {string} */ name) =>
    nodes.some(node => node.name === name && node.status.applied);
  const edits = ["accept-nodes", "edit-nodes"].includes(right);
  return has(right) && (!edits || has("edit-members") || !names.some(isMember));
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
