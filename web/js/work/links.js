// Links that open an action's plan. They can be sent to others, and never start anything.
import { viewHref } from "../address.js";
import { h } from "../dom.js";
import { redraw, state } from "../state.js";
import { count } from "../text.js";
import { plainButton } from "../views/parts.js";
import { ACTIONS } from "./actions.js";

/**
 * Returns null if the token may not even see the plan.
 * @param {string} kind @param {Values} [values] @param {Child} label
 */
export function actionLink(kind, values, label = ACTIONS[kind].label) {
  if (state.fleet?.me.read_only && ACTIONS[kind].method?.plansChanges) return null;
  const href = viewHref({ do: kind, ...values });
  return h("a.act", { key: `${kind} ${label}`, href }, label, "…");
}

/**
 * Returns the links that suit at least one of the nodes.
 * @param {FleetNode[]} nodes
 */
export function nodeActions(nodes) {
  const values = { nodes: nodes.map(node => node.name).join() };
  const suitable = Object.entries(ACTIONS).filter(
    ([, { offered, single }]) => offered && nodes.some(offered) && (!single || nodes.length === 1),
  );
  /** @param {boolean} rare */
  const links = rare =>
    suitable.map(([kind, action]) => Boolean(action.rare) === rare && actionLink(kind, values));
  return [
    links(false),
    links(true).some(Boolean) &&
      h("details", { key: "more" }, h("summary.act", "More"), h("div.acts", links(true))),
  ];
}

/** @param {Fleet} fleet */
export function selectionBar(fleet) {
  const nodes = fleet.nodes.filter(node => state.selection.has(node.name));
  if (!nodes.length) return null;
  return h(
    "div.chosen",
    { key: "chosen" },
    h("b", { role: "status" }, `${count(nodes.length, "node")} selected`),
    plainButton("Select none", () => redraw({ selection: new Set() })),
    nodeActions(nodes),
  );
}
