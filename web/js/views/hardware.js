// This view lists the BMCs and the machines of their last scans, also those without a node.
import { h } from "../dom.js";
import { state } from "../state.js";
import { dotted } from "../text.js";
import { actionLink } from "../work/links.js";
import { link, placeholder, section, sign, table, time, withCode } from "./parts.js";

/** @type {Record<string, Mark>} */
const SCAN_MARKS = { scanned: "well", failed: "fault" };

/** @param {ScannedMachine} machine */
export const powerOf = ({ power, seen, faults }) => [
  `${power}, read `,
  time(seen),
  faults.map(({ severity, code, text }) =>
    h("small.fault", sign("warning"), `${severity} ${code}: ${text}`),
  ),
];

/** @param {Bmc} bmc */
function bmcRow({ name, url, user, state: now, scanned, failure }) {
  return [
    [sign(SCAN_MARKS[now] ?? "unknown"), name, h("small", dotted(url, user))],
    [
      scanned ? time(scanned) : "never",
      failure && h("small", withCode(`${failure.message}; ${failure.hint}`)),
    ],
    h(
      "div.acts",
      actionLink("scan", { bmcs: name }),
      ["bmc-update", "bmc-rm"].map(kind => actionLink(kind, { name })),
    ),
  ];
}

/** @param {Machine} machine */
function machineRow(machine) {
  const { serial, model, bmc, chassis, slot, profile, node, doubt } = machine;
  return [
    [serial, h("small", model)],
    [dotted(bmc, chassis, slot && `slot ${slot}`), h("small", profile)],
    powerOf(machine),
    node ? link(`#/nodes/${node}`, node) : doubt || "none",
  ];
}

export function hardwareView() {
  const { bmcs, machines, problem } = state.view;
  if (!bmcs || !machines) return placeholder(problem);
  const heads = ["BMC", "Scanned", h("span.unseen", "Action")];
  return [
    h("h1", "Hardware"),
    section(
      "BMCs",
      [actionLink("bmc-add"), bmcs.length > 0 && actionLink("scan")],
      bmcs.length > 0
        ? table("bmcs", heads, bmcs.map(bmcRow))
        : h("p.none", "A UCS Manager or a BMC lists its machines, and can switch the nodes."),
    ),
    machines.length > 0 &&
      section(
        "Machines",
        null,
        table("machines", ["Serial", "Place", "Power", "Node"], machines.map(machineRow)),
      ),
  ];
}
