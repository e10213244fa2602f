// The controllers: which one leads, and what the others lack.
import { h } from "../dom.js";
import { state } from "../state.js";
import { dotted } from "../text.js";
import { actionLink } from "../work/links.js";
import { failure, placeholder, section, sign, table, withCode } from "./parts.js";

/** @type {Record<string, Mark>} */
const ROLE_MARKS = { joining: "work", missing: "away" };

/** @param {Controller} one */
function controllerRow({ name, url, role, version, problems }) {
  return [
    [sign(ROLE_MARKS[role] ?? (problems.length ? "warning" : "well")), name, h("small", url)],
    [dotted(role, version), problems.map(text => h("small", withCode(text)))],
    role !== "leader" && actionLink("controller-rm", { name }),
  ];
}

/** @param {ControllerGroup} controllers */
function groupActions({ group, controllers }) {
  if (!group) return actionLink("controller-enable");
  return [
    actionLink("controller-token"),
    controllers.some(one => one.role === "standby") && actionLink("controller-step-down"),
    controllers.length === 1 && actionLink("controller-disable"),
  ];
}

/** @param {Fleet} fleet */
export function controllersView({ me }) {
  const { controllers: all, problem } = state.view;
  if (!all) return placeholder(problem);
  const heads = ["Controller", "Role", h("span.unseen", "Action")];
  const voters = all.controllers.filter(one => one.voter).length;
  return [
    h("h1", "Controllers"),
    all.failure && failure(all.failure),
    section(
      all.group ? "The group" : "A single controller",
      groupActions(all),
      voters < 3 && h("p.none", "It takes three controllers to survive the loss of one."),
      all.group && table("controllers", heads, all.controllers.map(controllerRow)),
      !me.manages_controllers &&
        h("p.none", withCode("To change them, run `clusterctl controller` on one of them.")),
    ),
  ];
}
