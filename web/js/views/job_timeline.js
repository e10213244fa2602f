// Charts what each node of a job did when, and when each of the swarm's services was down.
// Roles that ran side by side share a piece.
import { address, viewHref } from "../address.js";
import { groupBy, naturalOrder } from "../collections.js";
import { h } from "../dom.js";
import { clock, dotted, duration, now, plain } from "../text.js";
import { stateMark } from "./job_list.js";
import { downByService } from "./job_outcome.js";
import { sign } from "./parts.js";

/** @typedef {ReturnType<typeof scaleOf>} Scale */
/** @typedef {{from: number, to: number, name: string, outcome: string}} Piece */

const ROUND_TIMES = [1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 1200, 1800, 3600, 7200, 21600].map(
  seconds => seconds * 1000,
);
const OUTCOMES = ["failed", "running", "changed", "unchanged"];
const LETTER_PX = 8;
const TOTALS_PX = 130;
const TICK_PX = 90;
const MOST_SERVICES = 60;

/** @param {Job} job */
const longestName = job =>
  Math.max(
    5,
    ...[...job.nodes, ...downByService(job.summary.downtimes)].map(one => one.name.length),
  );

/**
 * Returns as many words as fit into so many letters.
 * @param {string} text @param {number} letters
 */
function wholeWords(text, letters) {
  if (text.length <= letters) return text;
  const start = text.slice(0, Math.max(0, letters)).replace(/,? ?\S*$/, "");
  return start && `${start}…`;
}

/**
 * The scale of a running job grows in steps, so that the chart stands still.
 * @param {Job} job
 */
function scaleOf(job) {
  const start = Date.parse(job.started ?? job.created);
  const elapsed = Math.max(1, (job.ended ? Date.parse(job.ended) : now()) - start);
  const length = (!job.ended && ROUND_TIMES.find(ms => ms > elapsed + 10000)) || elapsed;
  const margins =
    80 + longestName(job) * LETTER_PX + (job.summary.downtimes.length ? TOTALS_PX : 0);
  const pixels = Math.min(1680, innerWidth) - Math.min(innerWidth / 2, margins);
  /** @param {number} ms */
  const percent = ms => `${((ms / length) * 100).toFixed(2)}%`;
  /** @param {Piece} piece */
  function box({ from, to, name, outcome }) {
    const style = { left: percent(from - start), width: percent(Math.max(0, to - from)) };
    return {
      label: wholeWords(name, (((to - from) / length) * pixels) / LETTER_PX - 1),
      style,
      class: outcome,
      title: dotted(name, duration(to - from), outcome),
    };
  }
  return { start, length, pixels, percent, box };
}

/** @param {Omit<Period, "state">} period */
const timesOf = ({ started, ended }) => ({
  from: Date.parse(started ?? ""),
  to: ended ? Date.parse(ended) : now(),
});

/** @param {string} status @param {boolean | number} changed */
function outcomeOf(status, changed) {
  if (["failed", "unreachable"].includes(status)) return "failed";
  return changed ? "changed" : "unchanged";
}

/** @param {TimelineStage} stage @param {Scale} scale */
function stageLink(stage, scale) {
  const { name } = stage;
  const chosen = address().query.stage === name;
  const { label, ...props } = scale.box({
    ...timesOf(stage),
    name: plain(name),
    outcome: stage.state,
  });
  return h(
    "a.stage",
    { ...props, href: viewHref({ stage: !chosen && name }), "aria-current": chosen },
    label,
  );
}

/** @param {Piece[]} pieces @returns {Piece} */
const joined = pieces => ({
  from: Math.min(...pieces.map(piece => piece.from)),
  to: Math.max(...pieces.map(piece => piece.to)),
  name: [...new Set(pieces.map(piece => piece.name))].filter(Boolean).join(", "),
  outcome: OUTCOMES.find(word => pieces.some(piece => piece.outcome === word)) ?? "",
});

/** @param {Piece[]} pieces */
function joinOverlapping(pieces) {
  /** @type {Piece[][]} */
  const groups = [];
  let end = 0;
  for (const piece of pieces.sort((a, b) => a.from - b.from)) {
    if (piece.from >= end) groups.push([]);
    groups.at(-1)?.push(piece);
    end = Math.max(end, piece.to);
  }
  return groups.map(joined);
}

/** @param {string} name @param {JobLog} log */
function piecesFromLog(name, log) {
  const results = log.results.filter(result => result.host === name);
  const doors = groupBy(results, one => `${one.run} ${one.service || one.n} ${one.door}`);
  /** @param {TaskEvent} result */
  const piece = ({ t, ms, service, status, ignored, changed }) => ({
    from: Date.parse(t) - ms,
    to: Date.parse(t),
    name: service,
    outcome: outcomeOf(ignored ? "ok" : status, changed),
  });
  return [...doors.values()].map(door => joined(door.map(piece)));
}

/**
 * The daemon's timeline is coarser than the log, but it covers a job of any length.
 * @param {string} name @param {Timeline} timeline
 */
function piecesFromTimeline(name, { stages }) {
  return stages
    .flatMap(stage => stage.nodes.find(node => node.name === name)?.services ?? [])
    .filter(one => one.started)
    .map(one => ({
      ...timesOf(one),
      name: one.service,
      outcome: outcomeOf(one.state, one.changed),
    }));
}

/** @param {JobNode} node @param {Timeline} timeline @param {JobLog} log @param {Scale} scale */
function lane(node, timeline, log, scale) {
  const { name } = node;
  const { current } = timeline;
  const pieces = joinOverlapping(
    log.cut ? piecesFromTimeline(name, timeline) : piecesFromLog(name, log),
  );
  if (current?.since && current.waiting_for.includes(name)) {
    const from = Math.max(Date.parse(current.since), pieces.at(-1)?.to ?? 0);
    pieces.push({ from, to: now(), name: current.task, outcome: "running" });
  }
  const boxes = pieces
    .map(scale.box)
    .map(({ label, ...props }) => h("span.piece", props, props.class === "failed" && "! ", label));
  const chosen = address().query.node === name;
  const link = h("a", { href: viewHref({ node: !chosen && name }), "aria-current": chosen }, name);
  return h(
    "div.lane",
    { key: name, class: chosen && "selected" },
    h("span.who", sign(stateMark(node), node.state), link),
    h("span.track", boxes),
  );
}

/**
 * A bar ends with the job if the job did not see the service return.
 * @param {Downtime} downtime @param {Job} job @param {Scale} scale
 */
function downBar({ from, until, node }, job, scale) {
  const times = timesOf({ started: from, ended: until ?? job.ended });
  const { style } = scale.box({
    from: Math.max(times.from, scale.start),
    to: times.to,
    name: "",
    outcome: "",
  });
  const title = dotted(
    node,
    `down from ${clock(from, true)}${until ? ` to ${clock(until, true)}` : ""}`,
  );
  return h("span.piece.down", {
    style,
    title,
    role: "img",
    "aria-label": title,
    class: !until && "open",
  });
}

/** @param {Job} job @param {Scale} scale */
function serviceLanes(job, scale) {
  const rows = downByService(job.summary.downtimes);
  const lanes = rows.slice(0, MOST_SERVICES).map(({ name, times, length, open }) =>
    h(
      "div.lane.service",
      { key: `down ${name}` },
      h("span.label", name),
      h(
        "span.track",
        times.map(one => downBar(one, job, scale)),
      ),
      h("span.total", { class: open && "fault" }, open ? "not back" : length),
    ),
  );
  const cut = rows.length > lanes.length && h("span.dim", ` (${lanes.length} of ${rows.length})`);
  return rows.length > 0 && [h("h2", "When services were down", cut), lanes];
}

/** @param {Scale} scale @param {(ms: number) => string} labelOf */
function axis({ length, pixels, percent }, labelOf = duration) {
  const step = ROUND_TIMES.find(ms => (ms / length) * pixels >= TICK_PX) ?? length / 2;
  const ticks = [];
  for (let ms = step; ms < length * 0.95; ms += step) {
    ticks.push(h("i", { style: { left: percent(ms) } }, labelOf(ms)));
  }
  return h("div.lane.axis", { "aria-hidden": true }, h("span"), h("span.track", ticks));
}

/** @param {Job} job @param {Timeline} timeline @param {JobLog} log */
export function timelineChart(job, timeline, log) {
  const scale = scaleOf(job);
  const stages = timeline.stages
    .filter(stage => stage.started)
    .map(stage => stageLink(stage, scale));
  const lanes = [...job.nodes]
    .sort((a, b) => naturalOrder(a.name, b.name))
    .map(node => lane(node, timeline, log, scale));
  const legend = OUTCOMES.map(word => h("span", h(`i.piece.${word}`), word));
  const services = serviceLanes(job, scale);
  return h(
    "section.chart",
    {
      key: "chart",
      class: services && "totals",
      "aria-label": "Timeline",
      style: { "--letters": longestName(job) },
    },
    h("div.lane.stages", h("span.who", "Stage"), h("span.track", stages)),
    lanes,
    axis(scale),
    h("p.legend", legend),
    services && [
      services,
      axis(scale, ms => new Date(scale.start + ms).toTimeString().slice(0, 8)),
    ],
  );
}
