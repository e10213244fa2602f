// Shows what a patch policy would do, and which receivers have taken a test message.
import { h } from "../dom.js";
import { outlookTable } from "../views/outlook.js";
import { sign, table, warnings, withCode } from "../views/parts.js";
import { windowList } from "../views/patching.js";

/** @param {string} title @param {Child} content */
const part = (title, content) => content && h("div", h("h3", title), content);

/** @param {PatchPolicy} policy */
export function policyPreview(policy) {
  const { days, refusals = [], stops = [], services } = policy;
  if (!days) return h("p.note", "No window will start. A running patch begins no further node.");
  return [
    part("The next windows", windowList(policy)),
    part("A window would be refused now", warnings(refusals)),
    part("This may stop a patch that needs a reboot", warnings(stops)),
    part("This does not stop a window, but needs attention", warnings(policy.warnings ?? [])),
    part("What reboots do to your services", outlookTable(services)),
  ];
}

/** @param {Deliveries} deliveries */
export function deliveryTable({ results }) {
  const rows = results.map(({ name, delivered, error, hint }) => [
    [sign(delivered ? "well" : "fault"), name],
    delivered ? "delivered" : [error, h("small", withCode(hint))],
  ]);
  return table("deliveries", ["Receiver", "Result"], rows);
}
