// The overview: whether all is well, what needs the operator, and what is running.
import { filterHref, nodesHref } from "../address.js";
import { MOST_LISTED } from "../daemon/views.js";
import { h } from "../dom.js";
import { hasMajority, rowsOf, untold } from "../fleet/checks.js";
import { filterTerm } from "../fleet/filter.js";
import { number, shortVersion, someNames } from "../text.js";
import { actionLink, selectionBar } from "../work/links.js";
import { mayUpdateAll, mayUpgrade } from "../work/offers.js";
import { causeLists, noteLine } from "./causes.js";
import { recentEvents } from "./events.js";
import { jobList } from "./job_list.js";
import { firstSteps } from "./node_list.js";
import { nodeTable } from "./node_table.js";
import { MORE_VIEWS, link, section, table, warnings } from "./parts.js";
import { room } from "./racks.js";
import { managersAreSeen, verdictHeadline } from "./verdict.js";

/**
 * The names of these two services do not tell them apart.
 * @type {Record<string, string>}
 */
const PURPOSES = { registry: "trust and login", distribution: "the registry" };

/** @param {Service["quorum"]} quorum @param {Fleet} fleet */
function mayFail(quorum, fleet) {
  if (!quorum) return null;
  if (!managersAreSeen(fleet)) return "?";
  return hasMajority(quorum) ? quorum.tolerates : h("span.fault", "lost");
}

/** @param {Service} service @param {Fleet} fleet */
function serviceRow(service, fleet) {
  const { name, versions, nodes, healthy, unhealthy, quorum, upgradable } = service;
  const versionLines = Object.entries(versions).map(([version, n]) => {
    const short = shortVersion(version);
    return n === nodes
      ? short
      : h(
          "div",
          link(filterHref(filterTerm(name, version)), short || "unknown", ` on ${number(n)}`),
        );
  });
  const newer = (service.recommended ? [service.recommended] : service.offered)
    ?.slice(0, 1)
    .find(offer => Object.keys(versions).some(one => shortVersion(one) !== shortVersion(offer)));
  const href = nodesHref(unhealthy.map(node => node.name));
  const upgrade =
    upgradable &&
    mayUpgrade(fleet.nodes) &&
    actionLink("service-upgrade", { services: name, ...(newer && { version: newer }) }, [
      "Upgrade",
      h("span.unseen", ` ${name}`),
    ]);
  return [
    [name, h("small", PURPOSES[name])],
    [
      h("div.acts", h("div", versionLines), upgrade),
      newer && h("small", `${shortVersion(newer)} is on offer`),
    ],
    [number(nodes), healthy < nodes && h("a.ill", { href }, `${number(nodes - healthy)} faulty`)],
    mayFail(quorum, fleet),
  ];
}

/** @param {Fleet} fleet */
function serviceTable(fleet) {
  const heads = ["Service", "Version", "Nodes", "May fail"];
  const mayUpdate = mayUpdateAll(fleet.nodes);
  const isShutDown = fleet.nodes.some(node =>
    node.status.conditions.some(one => one.type === "ShutDown"),
  );
  const actions = [
    actionLink("verify"),
    mayUpdate && actionLink("update"),
    actionLink("observe"),
    actionLink("prune"),
    actionLink(isShutDown ? "start" : "shutdown"),
    MORE_VIEWS.map(label => h("a.act.narrow", { href: `#/${label.toLowerCase()}` }, label)),
  ];
  const rows = fleet.services.map(service => serviceRow(service, fleet));
  return section("Services", actions, table("services", heads, rows));
}

/** @param {Fleet} fleet */
export function overview(fleet) {
  const { nodes, services, status } = fleet;
  const others = untold(status.warnings ?? [], rowsOf(fleet));
  const listsNodes = nodes.length > 0 && nodes.length <= MOST_LISTED;
  const left = h(
    "div",
    causeLists(fleet),
    noteLine(fleet),
    warnings(others.map(one => ({ ...one, node: someNames(one.nodes) }))),
    jobList("Running", status.running_jobs),
    !services.length && !status.running_jobs.length && firstSteps(fleet),
    listsNodes
      ? section("Nodes", null, nodeTable(nodes, fleet, "none"), selectionBar(fleet))
      : room(nodes),
    jobList("Last jobs", fleet.lastJobs.filter(job => job.ended).slice(0, 5)),
  );
  const right = h("div", services.length > 0 && serviceTable(fleet), recentEvents(fleet));
  const adopts = !services.length || nodes.some(node => node.status.adopted);
  const actions = h(
    "div.acts",
    actionLink("discover"),
    actionLink("add"),
    adopts && actionLink("adopt-look", {}, "Adopt a swarm"),
    actionLink("variables"),
  );
  return [verdictHeadline(fleet, actions), h("div.columns", left, right)];
}
