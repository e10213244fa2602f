// The table of nodes. All rows are in the document, so that the browser can search and print them.
// They are grouped in blocks, which the browser lays out only when they come into sight.
import { cached, chunks } from "../collections.js";
import { h } from "../dom.js";
import { MARKS, deviations, roleOf, shownState, summary, troubleOf } from "../fleet/marks.js";
import { place, placeText, sortedGroups } from "../fleet/places.js";
import { isCutOff, state, toggleSelection } from "../state.js";
import { clock, count, plain, shortVersion } from "../text.js";
import { ifCurrent, meter } from "./load.js";
import { sign, tallyWords } from "./parts.js";

/** @type {Record<string, {label: string, keyOf: (node: FleetNode) => string}>} */
export const GROUPINGS = {
  rack: { label: "rack", keyOf: node => place(node).rack && `Rack ${place(node).rack}` },
  is: { label: "health", keyOf: node => MARKS[summary(node).mark].word },
  group: { label: "group", keyOf: node => plain(node.spec.host_group) || node.role },
  status: { label: "status", keyOf: node => plain(node.status.lifecycle) },
  none: { label: "nothing", keyOf: () => "" },
};
// The columns that a window has no room for are left out, from the right.
const HEADS = [
  ["name", "Node"],
  ["how", "State"],
  ["role", "Role"],
  ["use", "CPU"],
  ["use", "Memory"],
  ["use", "Disk"],
  ["addr", "Address"],
  ["place", "Place"],
];
const LETTER_PX = 9;
const MOST_LETTERS = 24; // One long name must not take the room of the other columns.
const BLOCK_ROWS = 20;

/** @type {(node: FleetNode) => {inputs?: string, view?: View}} */
const lastRow = cached(() => ({}));

/** @param {string} name @param {Child} content */
const cell = (name, content) => h("span", { role: "cell", class: name }, content);

/** @param {string} label @param {string[]} names @param {number} tabindex */
const checkbox = (label, names, tabindex) =>
  h("input", {
    type: "checkbox",
    tabindex,
    "aria-label": label,
    checked: names.length > 0 && names.every(name => state.selection.has(name)),
    onchange: () => toggleSelection(names),
  });

/**
 * Only a service that is not installed has an empty cell.
 * @param {ServiceFact} [fact]
 */
function serviceCell(fact) {
  if (fact?.healthy === false) return cell("version fault", troubleOf(fact));
  return cell("version", fact && (shortVersion(fact.version) || "runs"));
}

/**
 * The disk is the fullest one.
 * @param {NodeLoad} [load]
 */
function loadCells(load) {
  const fullest = load?.disks.map(disk => disk.percent).sort((a, b) => b - a)[0];
  const title = load && `Measured at ${clock(load.observed, true)}`;
  return [load?.cpu?.percent, load?.memory?.percent, fullest].map(percent =>
    h(
      "span.use",
      { role: "cell", title },
      percent !== undefined && [meter(percent), `${percent}%`],
    ),
  );
}

/**
 * Rows are laid out one by one, so the table gives each column the width of its longest text.
 * @param {FleetNode[]} nodes @param {string[]} services
 */
function widths(nodes, services) {
  /** @param {(node: FleetNode) => string} textOf */
  const longest = textOf => nodes.reduce((most, node) => Math.max(most, textOf(node).length), 0);
  const versions = services.map(name =>
    Math.max(
      name.length,
      longest(node => shortVersion(node.status.services[name]?.version)),
    ),
  );
  const letters = {
    name:
      Math.min(
        MOST_LETTERS,
        longest(node => node.name),
      ) + 4,
    addr: longest(node => node.spec.addr),
    place: longest(placeText),
    version: Math.max(...versions, 0),
  };
  return Object.fromEntries(
    Object.entries(letters).map(([key, n]) => [`--${key}`, `${Math.max(n, 8) * LETTER_PX}px`]),
  );
}

/**
 * @param {FleetNode} node @param {string[]} services @param {boolean} isTabStop
 * @param {NodeLoad} [load]
 */
function row(node, services, isTabStop, load) {
  const { name, status } = node;
  const selected = state.selection.has(name);
  const last = lastRow(node);
  const inputs = `${selected} ${isTabStop} ${services} ${load?.observed} ${isCutOff()}`;
  if (last.inputs === inputs) return last.view;
  const { mark, words } = shownState(node);
  const link = h(
    "a",
    {
      href: `#/nodes/${name}`,
      tabindex: isTabStop ? 0 : -1,
      "data-node": name,
      title: name.length > MOST_LETTERS && name,
    },
    name,
  );
  const versions = services.map(service => serviceCell(status.services[service]));
  last.inputs = inputs;
  last.view = h(
    `div.row.${mark}`,
    { key: name, role: "row", class: selected && "selected" },
    cell("pick", checkbox(`Select ${name}`, [name], -1)),
    h("span.name", { role: "rowheader" }, sign(mark), link),
    h("span.how", { role: "cell", title: words }, words),
    cell("role", roleOf(node)),
    loadCells(load),
    cell("addr", node.spec.addr),
    cell("place", placeText(node)),
    versions,
  );
  return last.view;
}

/** @param {string[]} names @param {string[]} services */
function head(names, services) {
  const titles = [...HEADS, ...services.map(name => ["version", name])];
  const cells = [
    cell("pick", checkbox("Select all shown nodes", names, 0)),
    titles.map(([name, text]) => h("span", { role: "columnheader", class: name }, text)),
  ];
  return h("div.head", { role: "rowgroup" }, h("div.row", { role: "row" }, cells));
}

/** @param {string} title @param {FleetNode[]} nodes */
function groupTitle(title, nodes) {
  const content = [
    h("b", title),
    " ",
    count(nodes.length, "node"),
    deviations(nodes).map(tallyWords),
  ];
  return h("div.title", { role: "row" }, cell("", content));
}

/** @param {FleetNode[]} nodes @param {Fleet} fleet @param {string} by */
export function nodeTable(nodes, fleet, by) {
  const services = fleet.services.filter(one => one.upgradable).map(one => one.name);
  const loads = new Map(state.view.load?.map(load => [load.name, ifCurrent(load)]));
  const groups = sortedGroups(nodes, GROUPINGS[by].keyOf);
  const names = groups.flatMap(([, group]) => group.map(node => node.name));
  const tabStop = names.includes(state.tabStop) ? state.tabStop : names[0];
  const blocks = groups.map(([title, group]) =>
    chunks(group, BLOCK_ROWS).map((block, i) => {
      const rows = block.map(node =>
        row(node, services, node.name === tabStop, loads.get(node.name)),
      );
      if (i === 0 && by !== "none") rows.unshift(groupTitle(title || `No ${by}`, group));
      return h(
        "div.group",
        { key: `${title} ${i}`, role: "rowgroup", style: { "--rows": rows.length } },
        rows,
      );
    }),
  );
  const props = {
    key: "table",
    role: "table",
    "aria-label": "Nodes",
    class: !fleet.nodes.some(placeText) && "noplace",
    style: widths(fleet.nodes, services),
  };
  return h("div.nodes", props, head(names, services), blocks);
}
