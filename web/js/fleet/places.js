// Locates nodes. Rack and unit are labels; the machine itself reports its enclosure and slot.
import { groupBy, naturalOrder } from "../collections.js";
import { dotted } from "../text.js";

/** @param {FleetNode} node */
export function place({ spec, status }) {
  return {
    rack: spec.labels.rack ?? "",
    unit: spec.labels.unit ?? "",
    chassis: status.hardware?.chassis ?? "",
    slot: status.hardware?.slot ?? "",
  };
}

/** @param {FleetNode} node */
export function placeText(node) {
  const { rack, unit, slot } = place(node);
  return dotted(rack, unit && `unit ${unit}`, slot && `slot ${slot}`);
}

/**
 * The group without a name comes last.
 * @param {FleetNode[]} nodes
 */
export function sortedGroups(nodes, keyOf = (/** @type {FleetNode} */ node) => place(node).rack) {
  return [...groupBy(nodes, keyOf)].sort(([a], [b]) => +!a - +!b || naturalOrder(a, b));
}

/**
 * Racks whose names differ only in their final number form a row.
 * @param {FleetNode[]} nodes
 */
export function rackRows(nodes) {
  const racks = sortedGroups(nodes).filter(([rack]) => rack);
  return [...groupBy(racks, ([rack]) => rack.replace(/\d+$/, ""))];
}
