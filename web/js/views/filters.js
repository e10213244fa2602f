// The form whose fields choose the records that the daemon sends for a list.
import { address, href, viewHref } from "../address.js";
import { h, withValue } from "../dom.js";

/**
 * A redraw must not undo what the user has typed and not yet sent.
 * @type {Record<string, string>}
 */
let typed = {};
addEventListener("hashchange", () => (typed = {}));

/** @param {any} event */
function filter(event) {
  event.preventDefault();
  typed = {};
  const given = [...new FormData(event.target)].map(([name, text]) => [name, `${text}`.trim()]);
  location.hash = href(address().path, Object.fromEntries(given));
}

/** @param {Record<string, string>} labels by the names of the parameters */
export function filterForm(labels) {
  const { query } = address();
  const fields = Object.entries(labels).map(([name, label]) =>
    h(
      "label",
      label,
      h("input", {
        type: "text",
        name,
        value: typed[name] ?? query[name] ?? "",
        oninput: withValue(text => (typed[name] = text)),
      }),
    ),
  );
  return h("form.fields", { key: viewHref(), onsubmit: filter }, fields, h("button", "Filter"));
}
