// Sets the labels of nodes, and lets an update give them to the swarm.
import { viewHref } from "../address.js";
import { state } from "../state.js";
import { job, patch } from "./methods.js";
import { changeable } from "./offers.js";
import { mayDo } from "./rights.js";

const DOUBTS = ["displaced", "tasks_unknown"];
const NOTE =
  "An update of `swarm` then gives the labels to the scheduler. If it might do more, its plan opens.";

/** @param {Values} values */
function membersIn({ nodes }) {
  const members = state.fleet?.nodes.filter(one => nodes.includes(one.name) && changeable(one));
  return members?.filter(one => mayDo("update", [one.name])) ?? [];
}

/** @param {FleetNode} node */
const hasDrifted = node => node.status.conditions.some(one => one.type === "Drifted");

/** @type {Method} */
export const label = {
  ...patch,
  preview: async (kind, values) => ({
    ...(await patch.preview(kind, values)),
    note: membersIn(values).length ? NOTE : undefined,
  }),
  async start(kind, values, form) {
    const members = membersIn(values);
    await patch.start?.(kind, values, form);
    if (!members.length || !form.preview?.changes?.nodes.length) return;
    const update = { nodes: members.map(one => one.name), services: ["swarm"] };
    const preview = await job.preview("update", update).catch(() => undefined);
    const isHarmless = preview?.plan?.warnings.every(one => !DOUBTS.includes(one.code));
    if (isHarmless && !members.some(hasDrifted)) {
      return job.start("update", update, { ...form, preview });
    }
    return viewHref({ do: "update", ...update });
  },
};
