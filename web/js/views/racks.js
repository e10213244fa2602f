// Draws the room from above and racks from the front. Only what is not healthy stands out.
import { filterHref } from "../address.js";
import { naturalOrder } from "../collections.js";
import { h } from "../dom.js";
import { filterTerm } from "../fleet/filter.js";
import { MARKS, deviations, summary } from "../fleet/marks.js";
import { place, placeText, rackRows, sortedGroups } from "../fleet/places.js";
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
  const units = sortedGroups(nodes, node => place(node).unit).map(([unit, group]) => {
    group.sort((a, b) => naturalOrder(place(a).slot, place(b).slot));
    return h(
      "li",
      { key: unit, class: unit && group.length > 1 ? "enclosure" : "server" },
      (emphasis.here || emphasis.named) && h("span.unit", unit),
      group.map(node => slot(node, emphasis)),
    );
  });
  return h("ol", units.reverse());
}

/**
 * Shows each rack that has a found node. A few racks have room for names and units.
 * @param {FleetNode[]} found @param {FleetNode[]} all
 */
export function racksView(found, all) {
  const racks = new Set(found.map(node => place(node).rack).filter(Boolean));
  const shown = all.filter(node => racks.has(place(node).rack));
  const tabStop = (shown.find(node => node.name === state.tabStop) ?? shown[0])?.name;
  const emphasis = { tabStop, found: new Set(found), named: shown.length <= MOST_NAMED };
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
  const rows = rackRows(shown).map(([key, row]) => h("div.line-up", { key }, row.map(elevation)));
  return [
    h("div.racks", { key: "racks", class: emphasis.named && "named" }, rows),
    h("p.none", { key: "unplaced" }, unplaced(found)),
  ];
}
