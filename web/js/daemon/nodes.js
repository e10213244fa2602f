// Loads the node list. An unchanged node keeps its object, so that its row is not drawn again.
import { cached, naturalOrder } from "../collections.js";
import { get } from "./requests.js";

const FIELDS = [
  "name,role,spec.addr,spec.acceptance,spec.allocation,spec.availability,spec.capabilities",
  "spec.host_group,spec.labels,status.lifecycle,status.presence,status.last_seen",
  "status.conditions,status.maintenance,status.applied.availability,status.applied.capabilities",
  "status.services.*.version,status.services.*.healthy,status.services.*.message",
  "id,status.machine.power,status.services.*.cause,status.hardware.macs",
  "status.hardware.serial,failure_domain,status.hardware.slot,status.warnings",
];

const asText = cached(JSON.stringify);

/**
 * Reloads the named nodes, or all.
 * @param {FleetNode[]} known @param {string[]} [names]
 */
export async function loadNodes(known, names) {
  if (names?.length === 0) return known;
  const path = `nodes?fields=${FIELDS}${names ? `&names=${names}` : ""}`;
  const before = new Map(known.map(node => [node.name, node]));
  const nodes = names ? known.filter(node => !names.includes(node.name)) : [];
  for (let after = ""; after !== undefined;) {
    const page = await get(after ? `${path}&after=${after}` : path);
    for (const node of page.nodes) {
      // Every probe changes this time, and lists show it only for nodes that are away.
      if (node.status.presence !== "Disappeared") node.status.last_seen = null;
      const old = before.get(node.name);
      node.checks = old?.checks;
      nodes.push(old && asText(old) === asText(node) ? old : node);
    }
    after = page.next;
  }
  return nodes.sort((a, b) => naturalOrder(a.name, b.name));
}
