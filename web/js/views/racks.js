// Draws the room from above and racks from the front. Only what is not healthy stands out.
import { filterHref } from "../address.js";
import { h } from "../dom.js";
import { filterTerm } from "../fleet/filter.js";
import { MARKS, deviations, summary } from "../fleet/marks.js";
import { bays, enclosures, place, placeText, rackRows, shelves } from "../fleet/places.js";
import { state } from "../state.js";
import { count, dotted } from "../text.js";
import { link, section, tallySign, tallyWords } from "./parts.js";

/** @typedef {{tabStop?: string, here?: string, found?: Set<FleetNode>, named?: boolean}} Emphasis */

const MOST_NAMED = 200;

/** @param {string} rack */
const rackHref = rack => filterHref(filterTerm("rack", rack));

/** @param {FleetNode[]} nodes */
function unplaced(nodes) {
  const { length } = nodes.filter(node => !place(node).rack);
  return (
    length > 0 &&
    link(filterHref("!rack"), `${count(length, "node")} without the labels rack and unit`)
  );
}

/** @param {[string, FleetNode[]]} entry */
function tile([rack, nodes]) {
  const [gravest] = deviations(nodes);
  return h(
    "a",
    { key: rack, class: gravest?.mark, href: rackHref(rack) },
    h("span", rack),
    gravest && tallySign(gravest),
  );
}

/** @param {FleetNode[]} nodes */
export function room(nodes) {
  if (!nodes.length) return null;
  return section(
    "Where",
    link("#/nodes?as=racks", "Racks"),
    rackRows(nodes).map(([key, racks]) => h("div.room", { key }, racks.map(tile))),
    h("p.legend", deviations(nodes).map(tallyWords), unplaced(nodes)),
  );
}

/** @param {FleetNode} node @param {Emphasis} emphasis */
function slot(node, { tabStop, here, found, named }) {
  const { name } = node;
  const { mark, words } = summary(node);
  const title = dotted(name, placeText(node), words || MARKS[mark].word);
  const stands = here ? here === name : state.selection.has(name);
  const props = {
    key: name,
    href: `#/nodes/${name}`,
    class: `${stands ? "here" : ""} ${found?.has(node) === false ? "faint" : ""}`,
    title,
    "aria-label": title,
    "data-node": name,
    "data-sign": MARKS[mark].sign,
    tabindex: tabStop === name ? 0 : -1,
  };
  return h(`a.cell.${mark}`, props, named && h("span", name));
}

/**
 * The highest unit is on top.
 * @param {FleetNode[]} nodes @param {Emphasis} emphasis
 */
export function rackFront(nodes, emphasis) {
  const roomy = emphasis.here || emphasis.named;
  const rows = shelves(nodes).map(({ chassis, unit, nodes: group }) => {
    const holdsBlades = chassis || (unit && group.length > 1);
    return h(
      "li",
      { key: chassis || unit, class: holdsBlades ? "enclosure" : "server" },
      roomy && h("span.unit", unit),
      roomy && chassis && h("span.serial", chassis),
      (holdsBlades ? bays(group) : group).map(node =>
        node ? slot(node, emphasis) : h("span.gap"),
      ),
    );
  });
  return h("ol", rows);
}

/**
 * Shows each rack, and each enclosure outside one, that has a found node.
 * A few racks have room for names and units.
 * @param {FleetNode[]} found @param {FleetNode[]} all
 */
export function racksView(found, all) {
  const racks = new Set(found.map(node => place(node).rack).filter(Boolean));
  const racked = all.filter(node => racks.has(place(node).rack));
  const isFound = new Set(found);
  const loose = enclosures(all.filter(node => !place(node).rack))
    .map(([, blades]) => blades)
    .filter(blades => blades.some(node => isFound.has(node)));
  const shown = racked.concat(...loose);
  const tabStop = (shown.find(node => node.name === state.tabStop) ?? shown[0])?.name;
  const emphasis = { tabStop, found: isFound, named: shown.length <= MOST_NAMED };
  /** @param {[string, FleetNode[]]} entry */
  const elevation = ([rack, nodes]) =>
    h(
      "div.elevation",
      { key: rack },
      h(
        "h2",
        h("a", { href: rackHref(rack), tabindex: -1 }, rack),
        deviations(nodes).slice(0, 1).map(tallySign),
      ),
      rackFront(nodes, emphasis),
    );
  const rows = rackRows(racked).map(([key, row]) => h("div.line-up", { key }, row.map(elevation)));
  const fronts = loose.map(blades => h("div.elevation", rackFront(blades, emphasis)));
  if (fronts.length) rows.push(h("div.line-up.loose", { key: " " }, fronts));
  return [
    h("div.racks", { key: "racks", class: emphasis.named && "named" }, rows),
    h("p.none", { key: "unplaced" }, unplaced(found)),
  ];
}
