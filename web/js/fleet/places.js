// Locates nodes. Rack and unit are labels; a BMC or the machine reports enclosure and slot.
import { groupBy, naturalOrder } from "../collections.js";
import { dotted } from "../text.js";
import { isSilent } from "./checks.js";

/** @param {FleetNode} node */
export function place({ spec, status, failure_domain: domain }) {
  return {
    rack: spec.labels.rack ?? "",
    unit: spec.labels.unit ?? "",
    chassis: domain?.chassis ?? "",
    slot: domain?.slot || status.hardware?.slot || "",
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
 * Returns the blades by the serial of their enclosure. A rack server is a chassis of its own, and
 * has no numbered slot.
 * @param {FleetNode[]} nodes
 */
export function enclosures(nodes) {
  return sortedGroups(nodes, node => place(node).chassis.toUpperCase()).filter(
    ([chassis, blades]) => chassis && (blades.length > 1 || +place(blades[0]).slot > 0),
  );
}

/**
 * Returns the shelves of a rack from the top. An enclosure needs the label unit on only one blade,
 * and takes in the other nodes of that unit.
 * @param {FleetNode[]} nodes
 */
export function shelves(nodes) {
  const all = enclosures(nodes).map(([chassis, blades]) => ({
    chassis,
    unit: blades.map(node => place(node).unit).find(Boolean) ?? "",
    nodes: blades,
  }));
  const blades = new Set(all.flatMap(shelf => shelf.nodes));
  const others = nodes.filter(node => !blades.has(node));
  for (const [unit, group] of groupBy(others, node => place(node).unit)) {
    const shared = unit && all.find(shelf => shelf.unit === unit);
    if (shared) shared.nodes.push(...group);
    else all.push({ chassis: "", unit, nodes: group });
  }
  return all.sort((a, b) => +!b.unit - +!a.unit || naturalOrder(b.unit, a.unit));
}

/**
 * Returns the nodes in the order of their slots. If all slots are numbers, gaps stay empty.
 * @param {FleetNode[]} nodes @returns {(FleetNode | undefined)[]}
 */
export function bays(nodes) {
  const bySlot = new Map(nodes.map(node => [+place(node).slot, node]));
  const slots = [...bySlot.keys()];
  if (slots.length < nodes.length || !slots.every(n => Number.isInteger(n) && n > 0 && n <= 32))
    return nodes.sort((a, b) => naturalOrder(place(a).slot, place(b).slot));
  return Array.from({ length: Math.max(...slots) }, (_, i) => bySlot.get(i + 1));
}

/**
 * Racks whose names differ only in their final number form a row.
 * @param {FleetNode[]} nodes
 */
export function rackRows(nodes) {
  const racks = sortedGroups(nodes).filter(([rack]) => rack);
  return [...groupBy(racks, ([rack]) => rack.replace(/\d+$/, ""))];
}

/**
 * Names the racks and enclosures of the given nodes in which no node in use answers.
 * @param {FleetNode[]} nodes @param {string[]} names
 */
export function silentPlaces(nodes, names) {
  /** @type {Map<string, string>} */
  const places = new Map();
  const inUse = nodes.filter(node => node.status.applied);
  for (const level of /** @type {const} */ (["chassis", "rack"])) {
    for (const [name, group] of groupBy(inUse, node => place(node)[level])) {
      if (!name || group.length < 2 || !group.every(isSilent)) continue;
      const { rack, unit } = place(group[0]);
      const where = [rack && `rack ${rack}`, unit && `unit ${unit}`].filter(Boolean).join(", ");
      const enclosure = `enclosure ${name}${where && ` (${where})`}`;
      for (const node of group)
        places.set(node.name, level === "rack" ? `rack ${rack}` : enclosure);
    }
  }
  return [...new Set(names.flatMap(name => places.get(name) ?? []))];
}
