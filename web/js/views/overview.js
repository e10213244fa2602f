// The overview: whether all is well, what needs the operator, and what is running.
import { filterHref, nodesHref } from "../address.js";
import { h } from "../dom.js";
import { filterTerm } from "../fleet/filter.js";
import { state } from "../state.js";
import { clock, count, dotted, number, shortVersion, someNames } from "../text.js";
import { actionLink, selectionBar } from "../work/links.js";
import { causeList } from "./causes.js";
import { recentEvents } from "./events.js";
import { jobList } from "./job_list.js";
import { firstSteps } from "./node_list.js";
import { nodeTable } from "./node_table.js";
import { headline, link, section, table, warnings } from "./parts.js";
import { room } from "./racks.js";

const MOST_LISTED = 24;

/** @param {Fleet} fleet @returns {[Mark, string]} */
function verdict({ nodes, status, causes }) {
  const lost = Object.entries(status.services)
    .filter(([, service]) => service.reachable * 2 <= service.members)
    .map(([name]) => name);
  const needs = causes.length ? ` ${count(causes.length, "thing needs", "things need")} you.` : "";
  const gravest = causes[0]?.mark;
  const managers = nodes.filter(node => node.status.applied && node.role === "manager");
  const silent = managers.filter(node => node.status.presence === "Disappeared");
  if (!nodes.length) return ["free", "There are no nodes yet."];
  if (!managers.length) {
    const founding = nodes.some(node => node.status.lifecycle === "Provisioning");
    return founding
      ? ["work", `The cluster is being created.${needs}`]
      : [gravest ?? "free", `There is no cluster yet.${needs}`];
  }
  if (lost.length) return ["fault", `The majority is lost in ${someNames(lost)}.${needs}`];
  if (silent.length * 2 >= managers.length) return ["fault", `Too few managers answer.${needs}`];
  return [gravest ?? "well", `The cluster is up.${needs || " Nothing needs you."}`];
}

/** @param {Fleet} fleet */
function facts({ nodes, status: { services, vip, running_jobs: jobs } }) {
  const spare = Math.min(...Object.values(services).map(service => service.tolerates));
  const exists = spare !== Infinity;
  return dotted(
    count(nodes.length, "node"),
    exists && `${spare > 0 ? count(spare, "manager") : "no manager"} may fail`,
    `${jobs.length ? count(jobs.length, "job") : "no job"} running`,
    exists && vip && `${vip.address} is held by ${someNames(vip.holders) || "nobody"}`,
  );
}

/** @param {Service} service */
function serviceRow({ name, versions, nodes, healthy, unhealthy, quorum }) {
  const versionLines = Object.entries(versions).map(([version, n]) => {
    const short = shortVersion(version);
    return n === nodes
      ? short
      : h(
          "div",
          link(filterHref(filterTerm(name, version)), short || "unknown", ` on ${number(n)}`),
        );
  });
  const href = nodesHref(unhealthy.map(node => node.name));
  return [
    name,
    versionLines,
    [number(nodes), healthy < nodes && h("a.ill", { href }, `${number(nodes - healthy)} faulty`)],
    quorum && Math.max(0, quorum.tolerates),
    actionLink("service-upgrade", { services: name }, ["Upgrade", h("span.unseen", ` ${name}`)]),
  ];
}

/** @param {Service[]} services */
function serviceTable(services) {
  const heads = ["Service", "Version", "Nodes", "May fail", h("span.unseen", "Action")];
  const actions = ["verify", "update", "observe"].map(kind => actionLink(kind));
  return section("Services", actions, table("services", heads, services.map(serviceRow)));
}

/** @param {Fleet} fleet */
export function overview(fleet) {
  const { nodes, services, status } = fleet;
  const [mark, sentence] = verdict(fleet);
  const title = state.outage ? `At ${clock(state.currentAt)}: ${sentence}` : sentence;
  const listsNodes = nodes.length > 0 && nodes.length <= MOST_LISTED;
  const left = h(
    "div",
    causeList(fleet.causes),
    warnings((status.warnings ?? []).map(one => ({ ...one, node: someNames(one.nodes) }))),
    jobList("Running", status.running_jobs),
    !services.length && !status.running_jobs.length && firstSteps(fleet),
    listsNodes
      ? section("Nodes", null, nodeTable(nodes, fleet, "none"), selectionBar(fleet))
      : room(nodes),
    jobList("Last jobs", fleet.lastJobs.filter(job => job.ended).slice(0, 5)),
  );
  const right = h("div", services.length > 0 && serviceTable(services), recentEvents(fleet));
  const actions = h("div.acts", actionLink("add"), actionLink("variables"));
  return [
    headline(state.outage ? "ask" : mark, title, facts(fleet), actions),
    h("div.columns", left, right),
  ];
}
