// Small pieces that several views share.
import { replaceQuery } from "../address.js";
import { h, withValue } from "../dom.js";
import { MARKS } from "../fleet/marks.js";
import { redraw } from "../state.js";
import { clock, number } from "../text.js";

/** @type {Record<Level, Mark>} */
export const LEVEL_MARKS = {
  ok: "well",
  warning: "warning",
  critical: "fault",
  unknown: "unknown",
};

/** A narrow window has no room for these views in its top bar, so the overview links to them. */
export const MORE_VIEWS = ["Patching", "Backups", "Controllers", "Hardware"];

/**
 * Give a word unless one stands beside the sign.
 * @param {Mark} mark @param {string} [word]
 */
export function sign(mark, word) {
  const props = word ? { role: "img", "aria-label": word, title: word } : { "aria-hidden": true };
  return h(`span.mark.${mark}`, props, MARKS[mark].sign);
}

/** @param {{mark: Mark, n: number}} counted */
export const tallyWords = ({ mark, n }) =>
  h(`span.few.${mark}`, sign(mark), `${number(n)} ${MARKS[mark].word}`);

/** @param {{mark: Mark, n: number}} counted */
export const tallySign = ({ mark, n }) => h(`span.few.${mark}`, sign(mark, MARKS[mark].word), n);

/** Shows what the daemon put between backticks as code. */
export const withCode = (text = "") =>
  text.split("`").map((part, i) => (i % 2 ? h("code", part) : part));

/** @param {string} href @param {Child[]} content */
export const link = (href, ...content) => h("a", { href }, content);

/** @param {string} label @param {(event: Event) => void} onclick */
export const plainButton = (label, onclick) =>
  h("button.plain", { type: "button", onclick }, label);

/** @param {any} event */
function copyCode({ target: { previousSibling: code } }) {
  getSelection()?.selectAllChildren(code);
  navigator.clipboard?.writeText(code.textContent).catch(() => {}); // It stays selected for Ctrl-C.
}

/** @param {string} command */
export const copyable = command => [h("code", command), plainButton("Copy", copyCode)];

/** @param {string} title @param {Child} extra @param {Child[]} content */
export const section = (title, extra, ...content) =>
  h("section.part", { key: title }, h("header.controls", h("h2", title), extra), content);

/** @param {Mark} mark @param {string} title @param {Child} facts @param {Child} [extra] */
export const headline = (mark, title, facts, extra) =>
  h("div.verdict", { key: "headline" }, sign(mark), h("div", h("h1", title), h("p", facts)), extra);

/** @param {string | null | undefined} when */
export const time = (when, withSeconds = false) =>
  when && h("time", { datetime: when, title: when }, clock(when, withSeconds));

/**
 * The first cell of a row is its header.
 * @param {string} name @param {Child[]} heads @param {Child[][]} rows
 */
export function table(name, heads, rows) {
  const head = heads.map(text => h("th", { scope: "col" }, text));
  const body = rows.map(([first, ...cells]) =>
    h(
      "tr",
      h("th", { scope: "row" }, first),
      cells.map(cell => h("td", cell)),
    ),
  );
  return h(`table.${name}`, h("thead", h("tr", head)), h("tbody", body));
}

/**
 * It leaves out the empty values.
 * @param {Record<string, Child>} facts
 */
export function factList(facts) {
  const given = Object.entries(facts).filter(([, value]) => value);
  return h(
    "dl",
    given.map(([key, value]) => h("div", { key }, h("dt", key), h("dd", value))),
  );
}

/** @param {string} key */
export const setQuery = key =>
  withValue(value => {
    replaceQuery({ [key]: value });
    redraw();
  });

/** @param {string} value @param {string} hint */
export const filterField = (value, hint) =>
  h("input", {
    id: "filter",
    type: "search",
    value,
    spellcheck: "false",
    autocomplete: "off",
    autocapitalize: "off",
    placeholder: hint,
    "aria-label": "Filter",
    oninput: setQuery("q"),
  });

/** @param {string} message @param {string} [hint] */
export const failure = (message, hint) =>
  h("div.because", { key: message, role: "alert" }, h("p", message), h("p.hint", withCode(hint)));

/** @param {Reason} reason */
export const withNode = ({ node, message }) =>
  node && !message.includes(node) ? `${node}: ${message}` : message;

/** @template {Reason} T @param {T[]} list @param {(warning: T) => Child} [actionOf] */
export function warnings(list, actionOf) {
  const items = list.map(one =>
    h(
      "li",
      sign("warning", "Warning"),
      h("span", withNode(one), h("small", withCode(one.hint))),
      actionOf?.(one),
    ),
  );
  return items.length > 0 && h("ul.warnings", { key: "warnings" }, items);
}

/**
 * Stands in for a view whose data is missing.
 * @param {Problem} [problem]
 */
export function placeholder(problem) {
  return problem
    ? [h("h1", "This cannot be shown"), failure(problem.detail, problem.hint)]
    : h("p.none.big", "Asking the daemon…");
}

/**
 * A card answers one question in a few large words, and then gives details.
 * @param {string} title @param {Mark | null} mark @param {Child} answer @param {Child[]} details
 */
export const card = (title, mark, answer, ...details) =>
  h(
    "div.card",
    { key: title, class: mark },
    h("h2", title),
    h("p.answer", mark && sign(mark), answer),
    details.map(line => line && h("p", line)),
  );
