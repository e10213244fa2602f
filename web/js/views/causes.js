// The list "Needs you": one line for each cause, with its remedies.
import { href, nodesHref } from "../address.js";
import { h } from "../dom.js";
import { MARKS } from "../fleet/marks.js";
import { count } from "../text.js";
import { actionLink } from "../work/links.js";
import { link, section, sign, time } from "./parts.js";

/** @param {Cause} cause @param {string} node */
function causeLine({ key, mark, title, detail, nodes, since, job, remedies }, node) {
  const links = remedies
    .filter(({ values }) => !node || values.nodes.includes(node))
    .map(({ kind, values, label }) =>
      actionLink(kind, { ...values, nodes: node || values.nodes }, label),
    );
  return h(
    "li",
    { key },
    sign(mark, MARKS[mark].word),
    h("div.what", nodes.length ? link(nodesHref(nodes), title) : h("b", title), h("small", detail)),
    h("span.since", since && ["since ", time(since)]),
    h(
      "span.acts",
      links,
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
