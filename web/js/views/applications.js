// The overview shows the swarm's services on one card for each stack.
import { href, workloadHref } from "../address.js";
import { h } from "../dom.js";
import {
  byStack,
  isCurrent,
  isOnSilentNode,
  isShort,
  lacksData,
  nameInStack,
  stateOf,
} from "../fleet/workloads.js";
import { state } from "../state.js";
import { count, dotted, number, someNames } from "../text.js";
import { noteLine } from "./causes.js";
import { link, section, sign } from "./parts.js";
import { freshness } from "./workloads.js";

const MOST_STACKS = 12;
const MOST_LINES = 8;

/** @param {Workload} one @param {WorkloadList} list */
function serviceLine(one, list) {
  const [mark, words] = stateOf(one, list);
  const title = dotted(words, someNames(one.nodes), one.reason);
  const figure = ["fault", "free"].includes(mark) ? words : `${one.running}/${one.wanted}`;
  return h(
    "li",
    { key: one.name },
    h(
      "a",
      { href: workloadHref(one.name), title },
      sign(mark, words),
      h("span.label", nameInStack(one)),
      h(`span.few.${mark}`, figure),
    ),
  );
}

/** @param {string} stack @param {Workload[]} services @param {WorkloadList} list */
function stackCard(stack, services, list) {
  const shown = services.length > MOST_LINES ? services.slice(0, MOST_LINES - 1) : services;
  const rest = services.length - shown.length;
  const all = href("/workloads", { q: stack });
  const marks = services.map(one => stateOf(one, list)[0]);
  return h(
    "div.card",
    {
      key: stack,
      class: marks.includes("fault") ? "fault" : marks.includes("warning") && "warning",
    },
    h("h3", link(all, stack || "Without a stack")),
    h(
      "ul",
      shown.map(one => serviceLine(one, list)),
    ),
    rest > 0 && link(all, `and ${number(rest)} more`),
  );
}

/** @param {Fleet} fleet */
export function applications(fleet) {
  const { workloads: list, problem } = state.view;
  if (!list) {
    const words = problem?.detail ?? "Asking the daemon…";
    return section("Applications", null, h("p.none", { "aria-busy": !problem }, words));
  }
  const stacks = byStack(list.workloads);
  const short = list.workloads.filter(isShort).length;
  const empty = list.workloads.filter(lacksData).length;
  const isSure = !list.workloads.some(isOnSilentNode);
  const facts = dotted(
    count(list.workloads.length, "service"),
    empty > 0 && count(empty, "lacks its data", "lack their data"),
    isCurrent(list) &&
      (short ? `${count(short, "lacks", "lack")} replicas` : isSure && "all replicas run"),
  );
  const cards = stacks.slice(0, MOST_STACKS).map(([stack, all]) => stackCard(stack, all, list));
  const rest = stacks.length - cards.length;
  return section(
    "Applications",
    cards.length > 0 && h("span.dim", facts),
    (!isCurrent(list) || list.note) && freshness(list),
    cards.length > 0
      ? h("div.stacks", cards)
      : list.observed && h("p.none", "The swarm has no services."),
    rest > 0 && h("p.none", link("#/workloads", count(rest, "more stack"))),
    noteLine(fleet),
  );
}
