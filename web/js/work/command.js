// Writes a form as the equivalent command line.
import { changesIn } from "./changes.js";
import { assignments, filledIn } from "./fields.js";

/** @typedef {ReturnType<typeof filledIn>[number]} Entry */

/** @param {string} word */
const quote = word => (/^[\w.,:%/=@+-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);

/** @param {Entry} entry */
function valuesOf({ key, text, field }) {
  if (field.type === "labels" || field.type === "variables") return assignments(field, text);
  if (field.type !== "list") return [text];
  const items = text.split(/[\s,]+/).filter(Boolean);
  return ["nodes", "workload"].includes(key) ? items : [items.join()];
}

/** @param {Entry} entry */
function optionOf(entry) {
  const { key, text, field } = entry;
  const option = field.option ?? `--${key.replaceAll("_", "-")}`;
  if (field.type === "flag") return [option];
  return field.words?.(text) ?? valuesOf(entry).flatMap(value => [option, value]);
}

/** @param {Pick<Form, "kind" | "action" | "input"> & Partial<Form>} form */
export function commandOf(form) {
  const { kind, action } = form;
  const { changed, emptied } = changesIn(form);
  const entries = filledIn(changed);
  const positional = action.positional ?? ["job", "nodes"];
  const words = [
    ...positional.flatMap(key => entries.filter(entry => entry.key === key).flatMap(valuesOf)),
    ...entries.filter(entry => !positional.includes(entry.key)).flatMap(optionOf),
    ...emptied.flatMap(key => action.takingBack?.[key] ?? []),
  ];
  return ["clusterctl", action.command ?? `node ${kind}`, ...words.map(quote)].join(" ");
}
