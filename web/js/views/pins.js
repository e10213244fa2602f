// The pins of the swarm's services, the copies of their data, and the file that keeps the pins.
import { lookUp } from "../collections.js";
import { h } from "../dom.js";
import { bytes as byteSize, dotted, someNames } from "../text.js";
import { actionLink } from "../work/links.js";
import { copyable, time } from "./parts.js";

/** @type {Record<string, string>} */
const PINS = {
  file: "pinned in its definition",
  request: "pinned on request, until its next stack deploy",
  automatic: "pinned by clusterctl, until its next stack deploy",
};

/** @param {Workload} workload */
export const pinWords = ({ data }) => data && (lookUp(PINS, data.pinned) ?? "not pinned");

/** @param {Workload[]} services @param {Values} values @param {string} label */
export const pinLink = (services, values, label) =>
  services.some(one => one.data?.lines) && actionLink("workload-pin", values, label);

/** @param {{bytes?: number, written?: string}} copy */
const sizeAndAge = ({ bytes, written }) =>
  h("small", bytes !== undefined && byteSize(bytes), written && [", written ", time(written)]);

/** @param {Workload} workload @returns {Record<string, Child>} */
export function pinFacts(workload) {
  const { data } = workload;
  if (!data) return {};
  const copies = data.copies.map(one =>
    h("div", dotted(`${one.volume} on ${one.node}`, one.aside && "set aside"), sizeAndAge(one)),
  );
  return {
    Pin: [
      pinWords(workload),
      data.lines && h("small", "Add under deploy: ", h("code", data.lines)),
    ],
    Data: [dotted(someNames(data.nodes) || "on no node", data.lost && "lost"), sizeAndAge(data)],
    "Shared with": data.shares.join(", "),
    "Other copies": copies.length > 0 && copies,
  };
}

/** @param {string} stack @param {PinFiles} [pins] */
export function pinFile(stack, pins) {
  const file = pins?.files.find(one => one.stack === stack);
  return (
    file &&
    h(
      "details.pins",
      { key: "pins" },
      h("summary", "Pins for the stack file"),
      h("p.note", "Save this as a second file, and give both to each deploy of the stack."),
      h("pre", copyable(file.text)),
    )
  );
}
