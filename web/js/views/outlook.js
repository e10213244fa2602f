// The table that says what some work will do to the swarm's services and containers.
import { h } from "../dom.js";
import { someNames } from "../text.js";
import { sign, table, withCode } from "./parts.js";

/** @type {Record<string, [Mark, string]>} */
const OUTCOMES = {
  loses_data: ["fault", "loses data"],
  waits: ["out", "waits for its node"],
  short_gap: ["warning", "short gap"],
  stays_up: ["well", "stays up"],
  not_running: ["free", "does not run"],
};

/** @param {Schemas["ServiceOutlook"]} row */
export function outcomeView({ outcome, refused }) {
  const [mark, words] = OUTCOMES[outcome];
  return [sign(mark), ` ${words}`, refused && h("b", " (refused)")];
}

/** @param {Schemas["ServiceOutlook"][]} [rows] */
export function outlookTable(rows = []) {
  const cells = rows.map(row => [
    [row.name, row.kind === "container" && " (container)", h("small", someNames(row.nodes))],
    outcomeView(row),
    [row.why, row.cure && h("small", "Cure: ", withCode(row.cure))],
  ]);
  return cells.length > 0 && table("outlook", ["Service", "Outcome", "Why"], cells);
}
