// The swarm's services and their tasks, as a manager has last reported them.
import { address } from "../address.js";
import { naturalOrder } from "../collections.js";
import { h } from "../dom.js";
import { isCutOff, state } from "../state.js";
import { count, dotted, number } from "../text.js";
import { actionLink } from "../work/links.js";
import { noteList } from "./causes.js";
import { outlookTable } from "./outlook.js";
import { headline, link, placeholder, section, sign, table, time } from "./parts.js";

/** @param {WorkloadReport} report */
const isCurrent = report => report.current && !isCutOff() && !state.view.problem;

/** @param {Workload} workload */
const isShort = ({ running, wanted }) => running < wanted;

/** @param {Workload} workload @param {WorkloadReport} report @returns {Mark} */
function markOf(workload, report) {
  if (!isCurrent(report)) return "unknown";
  if (workload.updating) return "work";
  if (isShort(workload)) return "warning";
  return workload.wanted ? "well" : "free";
}

/** @param {Workload} workload */
const replicas = ({ running, wanted }) => `${number(running)} of ${number(wanted)}`;

/** @param {Workload} workload */
const remark = ({ updating, reason }) => dotted(updating && "being updated", reason);

/** @param {string} name */
const workloadLink = name => link(`#/workloads/${encodeURIComponent(name)}`, name);

/** @param {WorkloadReport} report */
function freshness(report) {
  const { observed, note } = report;
  const when = time(observed, true);
  if (isCurrent(report)) return h("p.none", "Reported at ", when, note && `; ${note}`, ".");
  return h(
    "p.old",
    sign("unknown"),
    when ? ["This list is from ", when, " and may be out of date"] : "There is no list",
    note && `: ${note}`,
    ".",
  );
}

/** @param {WorkloadTask} task @param {Set<string>} names @param {boolean} current */
function taskRow({ service, slot, node, state: now, desired, message, since }, names, current) {
  const deviates = now !== desired && now !== "complete";
  return [
    [workloadLink(service), slot > 0 && `.${slot}`],
    names.has(node) ? link(`#/nodes/${node}`, node) : node || "none",
    [
      deviates && current && sign("warning"),
      now,
      deviates && [h("span.dim", ` (wanted: ${desired})`), h("small", message)],
    ],
    Date.parse(since) > 0 && time(since),
  ];
}

/** @param {string} title @param {TaskList} list @param {Fleet} fleet */
export function taskSection(title, list, fleet) {
  const names = new Set(fleet.nodes.map(node => node.name));
  const rows = list.tasks.map(task => taskRow(task, names, isCurrent(list)));
  const plain = (list.containers ?? []).map(({ name, restarts }) => [
    name,
    restarts ? "starts again" : "stays stopped",
  ]);
  const others = plain.length > 0 && `, ${count(plain.length, "plain container")}`;
  return section(
    title,
    list.observed && h("span.dim", list.next && "the first ", count(rows.length, "task"), others),
    rows.length > 0 && table("tasks", ["Task", "Node", "State", "Since"], rows),
    plain.length > 0 && table("containers", ["Plain container", "After a reboot"], plain),
    freshness(list),
  );
}

/**
 * An old list promises nothing.
 * @param {WorkloadList} list @param {WorkloadList["reboot"]} rows
 */
function rebootSection(list, rows = []) {
  const note = list.reboot_note && h("p.old", sign("unknown"), `Incomplete: ${list.reboot_note}.`);
  const title = "In a reboot of each node in turn";
  return rows.length > 0 && isCurrent(list) && section(title, null, note, outlookTable(rows));
}

/**
 * Services that lack replicas come first.
 * @param {Fleet} fleet
 */
export function workloadsView(fleet) {
  const { workloads: list, problem } = state.view;
  if (!list) return placeholder(problem);
  const rows = [...list.workloads]
    .sort((a, b) => +isShort(b) - +isShort(a) || naturalOrder(a.name, b.name))
    .map(one => [
      [sign(markOf(one, list)), workloadLink(one.name)],
      replicas(one),
      one.mode,
      one.image,
      remark(one),
    ]);
  const heads = ["Service", "Running", "Mode", "Image", "Why fewer run"];
  return [
    h("h1", "Workloads"),
    rows.length > 0 && h("p", actionLink("rebalance")),
    freshness(list),
    rows.length > 0 && table("workloads", heads, rows),
    !rows.length && list.observed && h("p.none", "The swarm has no services."),
    rebootSection(list, list.reboot),
    noteList(fleet),
    h(
      "p.none",
      "Deploy with Docker. ",
      h("code", "clusterctl docker-context"),
      " connects your workstation to this cluster and its registry.",
    ),
  ];
}

/** @param {Fleet} fleet */
export function workloadView(fleet) {
  const { workloads: list, tasks, problem } = state.view;
  if (!list || !tasks) return placeholder(problem);
  const name = address().name;
  const one = list.workloads.find(workload => workload.name === name);
  const facts = one && dotted(`${replicas(one)} running`, one.mode, one.image, remark(one));
  const rows = list.reboot?.filter(row => row.kind === "service" && row.name === name);
  return [
    headline(one ? markOf(one, list) : "unknown", name, facts),
    one?.mode === "replicated" && h("p", actionLink("workload-move", { workload: name })),
    taskSection("Tasks", tasks, fleet),
    rebootSection(list, rows),
  ];
}
