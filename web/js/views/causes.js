// The list "Needs you": one line for each cause, with its remedies.
import { href, nodesHref } from "../address.js";
import { h } from "../dom.js";
import { MARKS } from "../fleet/marks.js";
import { count, nameOrCount } from "../text.js";
import { actionLink } from "../work/links.js";
import { link, section, sign, time } from "./parts.js";

/**
 * Remedies that have the same label say which nodes they are for.
 * @param {Cause["remedies"]} remedies @param {string} node
 */
function remedyLinks(remedies, node) {
  const fitting = remedies.filter(({ nodes }) => !node || nodes.includes(node));
  return fitting.map(({ kind, values, label, nodes }) => {
    const isAmbiguous = fitting.filter(other => other.label === label).length > 1;
    const targets = values.job ? {} : { nodes: node || nodes };
    const text = isAmbiguous ? `${label} (${nameOrCount(nodes)})` : label;
    return actionLink(kind, { ...values, ...targets }, text);
  });
}

/** @param {Cause} cause @param {string} node */
function causeLine({ key, mark, title, detail, nodes, since, job, remedies }, node) {
  return h(
    "li",
    { key },
    sign(mark, MARKS[mark].word),
    h("div.what", nodes.length ? link(nodesHref(nodes), title) : h("b", title), h("small", detail)),
    h("span.since", since && ["since ", time(since)]),
    h(
      "span.acts",
      remedyLinks(remedies, node),
      job && h("a.act.plain", { href: href(`/jobs/${job}`, { node }) }, "Show job"),
    ),
  );
}

/**
 * With a node, the remedies apply to that node only.
 * @param {Cause[]} causes
 */
export function causeList(causes, node = "") {
  if (!causes.length) return null;
  const lines = causes.map(cause => causeLine(cause, node));
  return section(
    "Needs you",
    h("span.dim", count(causes.length, "cause")),
    h("ul.problems", lines),
  );
}
