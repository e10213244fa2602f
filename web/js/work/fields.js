// The table of form fields, by their names in the REST API, and the parsing of their text.
import { Refused } from "../daemon/requests.js";
import { now, plain } from "../text.js";
import { hasRole } from "./offers.js";

/** @param {Fleet} fleet */
const members = fleet => fleet.nodes.filter(node => node.status.applied).map(node => node.name);

/**
 * A time of day means the next one in the browser's time zone. The daemon judges all other text.
 * @param {string} text
 */
function nextTime(text) {
  const [, hours, minutes] = /^([01]?\d|2[0-3]):([0-5]\d)$/.exec(text) ?? [];
  if (!hours) return text;
  const time = new Date(now());
  if (time.setHours(+hours, +minutes, 0, 0) <= now()) time.setDate(time.getDate() + 1);
  return time.toISOString().replace(".000", "");
}

/** @type {Record<string, Field>} */
export const FIELDS = {
  nodes: { label: "Nodes", type: "list" },
  all: { label: "All nodes", type: "flag" },
  selector: { label: "Only nodes with these labels", hint: "rack=c04" },
  job: { label: "Job" },
  check: { label: "Check" },
  reason: { label: "Reason", hint: "kept in the history", remark: true },
  name: { label: "Name" },
  addr: { label: "Address" },
  targets: { label: "Addresses", hint: "10.0.0.11-13, 10.0.1.0/24" },
  ssh_user: { label: "SSH user" },
  ssh_port: { label: "SSH port", type: "number", hint: "22" },
  client_port: { label: "etcd's client port", type: "number", hint: "9008" },
  peer_port: { label: "etcd's peer port", type: "number", hint: "9009" },
  jump: { label: "Jump host", hint: "user@host:port" },
  host_key: { label: "Host key", hint: "ssh-ed25519 AAAA…" },
  host_group: {
    label: "Group",
    choices: fleet => fleet.cluster.host_groups,
    words: value => ["--host-group", plain(value)],
  },
  capabilities: { label: "Capabilities", type: "list" },
  availability: { label: "Availability", choices: () => ["active", "pause", "drain"] },
  allocation: { label: "Use", option: "--as", choices: () => ["in-service", "spare", "retired"] },
  labels: { label: "Labels", type: "labels", option: "--label", hint: "rack=c04 unit=7 old-" },
  vars: {
    label: "Variables, one a line; NAME- removes one",
    type: "variables",
    option: "--var",
    hint: "service_vip=10.0.0.100",
    private: true,
  },
  services: {
    label: "Service",
    type: "list",
    choices: fleet => fleet.services.map(service => service.name),
  },
  version: { label: "New version" },
  with: {
    label: "New node",
    choices: fleet => fleet.nodes.filter(node => !node.status.applied).map(node => node.name),
  },
  from: {
    label: "Surviving manager",
    choices: fleet => fleet.nodes.filter(hasRole("manager")).map(node => node.name),
  },
  address: { label: "Address of a manager" },
  adoption: { label: "Findings", words: () => [] },
  trust_notes: { label: "Use what the notes on the nodes claim", type: "flag" },
  backup: { label: "Backup" },
  from_backup: { label: "Backup" },
  identity: {
    label: "Key of age",
    secret: true,
    private: true,
    words: () => ["--identity", "FILE"],
  },
  passphrase: {
    label: "Passphrase",
    secret: true,
    private: true,
    words: () => ["--passphrase-file", "FILE"],
  },
  days: { label: "Days", hint: "sun, mon-fri, second tue, or 15" },
  window: { label: "Window", hint: "02:00-05:00" },
  time_zone: { label: "Time zone", hint: "Europe/Berlin" },
  until: {
    label: "End by",
    type: "time",
    hint: "05:00",
    words: text => ["--until", nextTime(text)],
  },
  batch_wait: { label: "Wait between batches", hint: "5m" },
  every: { label: "Interval", hint: "1d, or off" },
  at: { label: "Time of day (UTC)", hint: "02:30" },
  keep: { label: "Backups to keep", hint: "7, or all" },
  recipients: {
    label: "Encrypt for",
    type: "list",
    option: "--recipient",
    hint: "age1…",
    private: true,
  },
  to: {
    label: "Copy to",
    hint: "/mnt/backups, https://HOST/BUCKET, or off",
    private: true,
    repeats: true,
  },
  access_key: { label: "Access key of S3" },
  secret_key: {
    label: "Secret key",
    secret: true,
    private: true,
    words: () => ["--secret-key-file", "FILE"],
  },
  region: { label: "Region" },
  keep_copies: { label: "Copies to keep" },
  keep_hourly: { label: "Hourly backups of volumes to keep", hint: "24" },
  keep_daily: { label: "Daily ones", hint: "7" },
  keep_weekly: { label: "Weekly ones", hint: "4" },
  keep_monthly: { label: "Monthly ones", hint: "6" },
  allow_same_disk: { label: "Allow the controller's own disk", type: "flag" },
  volumes: {
    label: "Back up volumes too",
    choices: () => ["on", "off"],
    words: value => [value === "on" ? "--volumes" : "--no-volumes"],
  },
  max_pause: { label: "Longest pause of a service", hint: "10s" },
  volumes_of: { label: "Only the volumes of these services", type: "list" },
  drill: { label: "Only a drill: fill new volumes, and touch no service", type: "flag" },
  path: { label: "Only this file or folder", hint: "/data/pages/start.txt" },
  as: { label: "Give a copy to this other service" },
  origin: { label: "Node whose data it was", option: "--from" },
  take_over: { label: "Take over from another controller", type: "flag" },
  skip_backup: { label: "Make no backup first", type: "flag" },
  level: { label: "Remove up to", choices: () => ["membership", "state", "packages", "images"] },
  for: { label: "Expected duration", hint: "2h, 1d" },
  mute_for: { label: "Duration", option: "--for", hint: "2h, 1d" },
  owner: { label: "Owner" },
  max_unavailable: { label: "Workers down at once", hint: "1 or 10%" },
  max_failures: { label: "Stop after failures", type: "number", hint: "1" },
  canary: { label: "Pause after so many nodes", type: "number" },
  skip_boot_check: { label: "Restart a machine although it may not boot", type: "flag" },
  no_reboot: { label: "Never reboot", type: "flag" },
  drain: {
    label: "Drain first",
    choices: () => ["always", "never"],
    words: value => [value === "never" ? "--no-drain" : "--drain"],
  },
  deadline: { label: "Time limit to drain", hint: "10m" },
  timeout: { label: "Time limit of the job", hint: "2h" },
  always: { label: "Update nodes even if nothing differs", type: "flag" },
  keep_on_failure: { label: "Leave a failed node as it is", type: "flag" },
  take_vars: { label: "Copy the old node's variables", type: "flag" },
  accept_downtime: { label: "Accept the downtime of tasks that cannot move", type: "flag" },
  abrupt: { label: "Stop all tasks of a node at once", type: "flag" },
  change_services: { label: "Change services even if they lose their rollback", type: "flag" },
  workloads: { label: "Services", type: "list", hint: "all" },
  workload: { label: "Service", type: "list" },
  source: { label: "Node that has the data", option: "--from", choices: members },
  destination: { label: "Node that will run it", option: "--to", choices: members },
  leave_data: { label: "Services that may start without their data", type: "list", private: true },
  move_data: { label: "Move the services' volumes to other nodes", type: "flag" },
  copy_binds: { label: "Copy bind mounts too", type: "flag" },
  name_volumes: { label: "First name its anonymous volumes, which restarts it", type: "flag" },
  remove_old_kernels: { label: "Remove the kernels that are no longer used", type: "flag" },
  with_services: { label: "Also install the fixes of Docker, runc and etcd", type: "flag" },
  no_drain: { label: "Do not drain first", type: "flag" },
  force: { label: "Force it", type: "flag" },
  allow_outage: { label: "Allow an outage", type: "flag" },
  keep_existing: { label: "Keep the containers and volumes of a machine in use", type: "flag" },
  wipe: { label: "Delete the containers, volumes, etcd data and swarm on it", type: "flag" },
  controller_host: { label: "Allow the controller's own machine", type: "flag" },
  powered_off: {
    label: "I have powered it off for good",
    type: "flag",
    option: "--i-have-powered-it-off",
    private: true,
  },
  cut_power: { label: "Let its BMC cut the power at once", type: "flag", private: true },
  off: { label: "Switch the lamp off", type: "flag" },
  bmcs: { label: "BMCs", type: "list" },
  url: { label: "URL", hint: "ucsm://10.0.9.5, redfish://… or ipmi://…", private: true },
  user: { label: "User" },
  password: {
    label: "Password",
    secret: true,
    private: true,
    words: () => ["--password", "@FILE"],
  },
  fingerprint: { label: "SHA-256 of the certificate", private: true },
  old_tls: { label: "Accept old TLS", type: "flag", private: true },
  cipher_suite: { label: "Cipher suite of IPMI", type: "number", hint: "3", private: true },
  as_requested: { label: "Grant what the machines asked for", type: "flag" },
  failed: { label: "Nodes that failed (the default)", type: "flag" },
  untouched: { label: "Nodes that the job never reached", type: "flag" },
  now: { label: "Stop at once, without waiting for the current task", type: "flag" },
};

/** @param {string} detail @param {string} hint */
export const badInput = (detail, hint) =>
  new Refused({ status: 400, code: "bad_input", detail, hint });

/**
 * Splits the text of labels or variables into assignments. A label's value may hold commas.
 * @param {Field} field @param {string} text
 */
export const assignments = (field, text) =>
  text.trim().split(field.type === "labels" ? /,?\s+|,(?=[\w./-]+=)/ : /\s*\n\s*/);

/**
 * A number that would lose digits, such as the version 20.10, stays text.
 * @param {string} text
 */
function jsonOrText(text) {
  try {
    const value = JSON.parse(text);
    return typeof value === "number" && String(value) !== text ? text : value;
  } catch {
    return text;
  }
}

/** @param {string} text @param {Field} field */
function parsePairs(text, field) {
  const entries = assignments(field, text).map(pair => {
    const [, key, value] = /^([^=]+?)\s*(?:=\s*(.*)|-)$/.exec(pair) ?? [];
    if (!key) throw badInput(`“${pair}” has no value`, "write NAME=VALUE, or NAME- to remove it");
    if (value === undefined) return [key, null];
    return [key, field.type === "labels" ? value : jsonOrText(value)];
  });
  return Object.fromEntries(entries);
}

/** @type {Record<string, (text: string, field: Field) => unknown>} */
const PARSERS = {
  text: text => text,
  time: nextTime,
  flag: () => true,
  number: jsonOrText,
  list: text => text.split(/[\s,]+/).filter(Boolean),
  labels: parsePairs,
  variables: parsePairs,
};

/** @param {Record<string, string>} input */
export const filledIn = input =>
  Object.entries(input)
    .map(([key, text]) => ({ key, text: text.trim(), field: FIELDS[key] }))
    .filter(({ text }) => text);

/** @param {Record<string, string>} input @returns {Values} */
export const parseInput = input =>
  Object.fromEntries(
    filledIn(input).map(({ key, text, field }) => [
      key,
      PARSERS[field.type ?? "text"](text, field),
    ]),
  );

/** @param {string} kind @param {Values} values */
export const jobRequest = (
  kind,
  {
    no_drain: skips,
    identity,
    passphrase,
    workload,
    source,
    origin,
    destination,
    volumes_of: only,
    ...values
  },
) => ({
  ...values,
  ...(workload && { workloads: workload }),
  ...((source || origin) && { from: source || origin }),
  ...(destination && { to: destination }),
  ...(only && { workloads: only }),
  ...((identity || passphrase) && {
    vars: { backup_identity: identity, backup_passphrase: passphrase },
  }),
  kind,
  ...(skips && { drain: "never" }),
});
