// Finds what the user has changed in a form.
import { FIELDS, parseInput } from "./fields.js";

/**
 * Returns the input that differs from the present values. A colleague may be changing the others.
 * @param {Pick<Form, "input"> & Partial<Form>} form
 */
export function changesIn({ input, presets = {}, repeated }) {
  const changed = Object.entries(input).filter(
    ([key, text]) => text.trim() !== presets[key] || repeated?.has(key),
  );
  const emptied = Object.keys(presets).filter(key => presets[key] && !input[key].trim());
  return { changed: Object.fromEntries(changed), emptied };
}

/** @param {Form} form @returns {Values} */
export function valuesToSend(form) {
  const { changed, emptied } = changesIn(form);
  const unset = emptied.map(key => [key, FIELDS[key].type === "flag" ? false : null]);
  return { ...parseInput(changed), ...Object.fromEntries(unset) };
}
