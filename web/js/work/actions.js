// The table of all actions. A new kind of job needs only a row; types/page.d.ts has the columns.
import { CLUSTER_ACTIONS } from "./cluster_actions.js";
import { CONTROLLER_ACTIONS } from "./controller_actions.js";
import { HARDWARE_ACTIONS } from "./hardware_actions.js";
import { HEALTH_ACTIONS } from "./health_actions.js";
import { label } from "./labels.js";
import * as methods from "./methods.js";
import * as offers from "./offers.js";
import { WORKLOAD_ACTIONS } from "./workload_actions.js";

const always = () => true;

const USUAL = ["timeout", "vars", "keep_on_failure"];
const MOVING = ["deadline", "accept_downtime", "abrupt", "change_services", "leave_data"];
const DRAINING = ["max_unavailable", ...MOVING];
const PACE = ["until", "batch_wait"];
const ROLLING = [...PACE, ...DRAINING, "max_failures", "drain", ...USUAL];
const PATCHING = ["no_reboot", "with_services", "remove_old_kernels"];
const BOOTING = [...DRAINING, "skip_boot_check"];
const IN_USE = ["keep_existing", "wipe"];
const LEAVING = [...MOVING, "copy_binds", "no_drain", "force", "powered_off", "cut_power"];
const PERMITS = ["move_data", "copy_binds", "skip_backup", "skip_boot_check"];
const CONSENTS = [...DRAINING.filter(key => key !== "abrupt"), ...PERMITS, "timeout"];
const PLACEMENT = ["host_group", "capabilities"];

/**
 * Links appear in this order.
 * @type {Record<string, Action>}
 */
export const ACTIONS = {
  accept: {
    label: "Accept",
    method: methods.accept,
    fields: ["host_group", "labels"],
    more: ["capabilities", "reason"],
    offered: node => node.spec.acceptance !== "accepted",
  },
  reject: {
    label: "Reject",
    method: methods.nodeRoute("reject", { acceptance: "rejected" }),
    offered: node => node.spec.acceptance === "pending",
  },
  commission: {
    label: "Commission",
    fields: ["host_group"],
    more: ["capabilities", "availability", ...IN_USE, ...USUAL],
    offered: offers.mayJoin,
  },
  check: {
    label: "Check",
    fields: ["host_group"],
    more: [...IN_USE, "vars"],
    offered: offers.ready,
  },
  "maintenance-enter": {
    label: "Start maintenance",
    title: "Start maintenance of %s",
    command: "node maintenance enter",
    fields: ["for"],
    more: ["owner", ...DRAINING],
    offered: offers.mayRest,
  },
  "maintenance-exit": {
    label: "End maintenance",
    title: "End maintenance of %s",
    command: "node maintenance exit",
    more: ["leave_data"],
    offered: offers.inMaintenance,
  },
  drain: { label: "Drain", more: DRAINING, offered: offers.isNot("drain") },
  activate: { label: "Activate", more: ["leave_data"], offered: offers.isNot("active") },
  update: {
    label: "Update",
    more: ["services", ...PLACEMENT, ...ROLLING, "always"],
    offered: offers.changeable,
  },
  reboot: { label: "Reboot", more: ["owner", ...PACE, ...BOOTING], offered: offers.changeable },
  patch: {
    label: "Patch",
    fields: PACE,
    more: [...PATCHING, "canary", "owner", ...BOOTING, "max_failures"],
    offered: offers.changeable,
  },
  "patch-services": {
    label: "Patch",
    title: "Patch %s with the cluster's services",
    command: "node patch --with-services",
    method: methods.patchWith({ with_services: true }),
    more: ["canary", ...PACE, ...DRAINING],
  },
  "patch-kernels": {
    label: "Patch",
    title: "Patch %s and remove old kernels",
    command: "node patch --remove-old-kernels",
    method: methods.patchWith({ remove_old_kernels: true }),
    more: ["canary", ...PACE, ...DRAINING],
  },
  rebalance: {
    label: "Rebalance",
    title: "Spread the replicas evenly",
    command: "workload rebalance",
    fields: ["workloads"],
    positional: ["workloads"],
    more: ["change_services", "deadline", "leave_data"],
  },
  ...WORKLOAD_ACTIONS,
  prune: { label: "Prune", fields: ["services"], offered: offers.changeable, rare: true },
  "power-cycle": {
    label: "Power cycle",
    command: "node power cycle",
    more: ["cut_power", ...BOOTING],
    offered: offers.mayCycle,
    danger: true,
  },
  "power-off": {
    label: "Power off",
    command: "node power off",
    more: ["cut_power", ...MOVING],
    offered: offers.mayPowerOff,
    danger: true,
  },
  "power-on": { label: "Power on", command: "node power on", offered: offers.mayPowerOn },
  locate: { label: "Locate", fields: ["off"], offered: offers.hasBmc, rare: true },
  verify: { label: "Verify", offered: offers.inUse },
  unlock: {
    label: "Unlock",
    more: ["vars"],
    offered: node => Object.values(node.status.services).some(one => /autolock/.test(one.message)),
  },
  pause: { label: "Pause", offered: offers.isNot("pause"), rare: true },
  promote: {
    label: "Promote",
    more: [...PLACEMENT, ...USUAL, "leave_data"],
    offered: offers.hasRole("worker"),
    rare: true,
  },
  demote: {
    label: "Demote",
    more: [...PLACEMENT, ...USUAL, "leave_data"],
    offered: offers.hasRole("manager"),
    rare: true,
  },
  replace: {
    label: "Replace",
    required: ["with"],
    fields: ["level"],
    more: [...USUAL, "take_vars", ...IN_USE, ...LEAVING],
    offered: offers.inUse,
    single: true,
    rare: true,
    danger: true,
  },
  decommission: {
    label: "Decommission",
    fields: ["level", "move_data"],
    more: ["timeout", "vars", ...LEAVING, "wipe"],
    offered: offers.inUse,
    rare: true,
    danger: true,
  },
  release: {
    label: "Release",
    title: "Stop managing %s",
    more: ["force"],
    offered: node => offers.inUse(node) && node.role === "worker",
    rare: true,
    danger: true,
  },
  "service-upgrade": {
    label: "Upgrade",
    command: "service upgrade",
    required: ["services", "version"],
    positional: ["services", "nodes"],
    more: ["canary", ...ROLLING, "skip_backup"],
    offered: offers.inMaintenance,
  },
  observe: {
    label: "Check the managers",
    title: "Check which managers are reachable",
    command: "manager ls --refresh",
    method: methods.job,
  },
  disk: {
    label: "Show what takes the space",
    title: "What takes the space on %s",
    waiting: "The node is measuring. That takes up to 25 s and deletes nothing.",
    method: methods.diskUsage,
    offered: offers.examinable,
    single: true,
    rare: true,
  },

  discover: {
    label: "Discover",
    title: "Discover machines",
    command: "discover --controller-key",
    method: methods.discover,
    required: ["targets"],
    positional: ["targets"],
    fields: ["host_group", "ssh_user"],
    more: ["ssh_port", "labels"],
  },
  add: {
    label: "Add node",
    title: "Add a node",
    method: methods.add,
    required: ["name", "addr"],
    positional: ["name"],
    fields: ["host_group", "ssh_user"],
    more: ["ssh_port", "jump", "host_key", "capabilities", "labels"],
  },
  label: {
    label: "Label",
    method: label,
    required: ["labels"],
    positional: ["nodes", "labels"],
    offered: always,
  },
  allocate: {
    label: "Allocate",
    method: methods.patch,
    required: ["allocation"],
    offered: offers.unused,
    rare: true,
  },
  move: {
    label: "Change address",
    title: "Change the address of %s",
    method: methods.patch,
    required: ["addr"],
    positional: ["nodes", "addr"],
    offered: always,
    single: true,
    rare: true,
  },
  rename: {
    label: "Rename",
    method: methods.rename,
    required: ["name"],
    positional: ["nodes", "name"],
    offered: offers.unused,
    single: true,
    rare: true,
  },
  "forget-hostkey": {
    label: "Forget host key",
    title: "Forget the host key of %s",
    method: methods.nodeRoute("forget-hostkey", { ssh: { host_key: "" } }),
    offered: always,
    rare: true,
    danger: true,
  },
  "confirm-hardware": {
    label: "Confirm hardware",
    title: "Confirm the new hardware of %s",
    method: methods.confirmHardware,
  },
  rm: { label: "Remove", method: methods.remove, offered: offers.unused, rare: true, danger: true },
  variables: {
    label: "Set variables",
    title: "Set variables for all nodes",
    command: "global set",
    method: methods.variables,
    required: ["vars"],
    positional: ["vars"],
    returns: true,
  },

  ...CLUSTER_ACTIONS,
  ...CONTROLLER_ACTIONS,
  ...HARDWARE_ACTIONS,
  ...HEALTH_ACTIONS,

  resume: { label: "Resume", command: "job resume", method: methods.resume, more: CONSENTS },
  retry: {
    label: "Retry",
    command: "job retry",
    method: methods.retry,
    fields: ["failed", "untouched"],
    more: CONSENTS,
  },
  cancel: {
    label: "Cancel",
    command: "job cancel",
    method: methods.control("cancel", "stops and cleans up its unfinished work"),
    fields: ["now"],
    danger: true,
  },
  "job-pause": {
    label: "Pause",
    command: "job pause",
    method: methods.control("pause", "pauses before its next stage or batch"),
  },
  unpause: {
    label: "Resume",
    command: "job resume",
    method: methods.control("resume", "continues with its next stage"),
  },
};
