// Charts what each node of a job did when. Services that ran side by side are stacked.
import { address, viewHref } from "../address.js";
import { naturalOrder } from "../collections.js";
import { h } from "../dom.js";
import { dotted, duration, now } from "../text.js";
import { stateMark } from "./job_list.js";
import { sign } from "./parts.js";

/** @typedef {ReturnType<typeof scaleOf>} Scale */

const ROUND_TIMES = [1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 1200, 1800, 3600, 7200, 21600].map(
  seconds => seconds * 1000,
);
const LETTER_PX = 7;
const TICK_PX = 120;

/**
 * The scale of a running job grows in steps, so that the chart stands still.
 * @param {Job} job
 */
function scaleOf(job) {
  const start = Date.parse(job.started ?? job.created);
  const elapsed = Math.max(1, (job.ended ? Date.parse(job.ended) : now()) - start);
  const length = (!job.ended && ROUND_TIMES.find(ms => ms > elapsed + 10000)) || elapsed;
  const pixels = Math.min(1680, innerWidth) - 150;
  /** @param {number} ms */
  const percent = ms => `${((ms / length) * 100).toFixed(2)}%`;
  /** @param {Period} period @param {string} name */
  function box({ started, ended }, name) {
    const from = Date.parse(started ?? "") - start;
    const to = Math.max(from, ended ? Date.parse(ended) - start : elapsed);
    const fits = ((to - from) / length) * pixels > (name.length + 1) * LETTER_PX;
    const style = { left: percent(from), width: percent(to - from) };
    return { from, to, style, label: fits && name, title: `${name}, ${duration(to - from)}` };
  }
  return { length, pixels, percent, box };
}

/** @param {TimelineStage} stage @param {Scale} scale */
function stageLink(stage, scale) {
  const chosen = address().query.stage === stage.name;
  const { style, label, title } = scale.box(stage, stage.name);
  const href = viewHref({ stage: !chosen && stage.name });
  return h("a.stage", { href, style, title, class: stage.state, "aria-current": chosen }, label);
}

/** @param {string} name @param {Timeline} timeline @param {Scale} scale */
function piecesOf(name, { stages, current }, scale) {
  const periods = stages.flatMap(stage => {
    const all = stage.nodes.find(node => node.name === name)?.services ?? [];
    const ofRoles = all.filter(one => one.service || one.state !== "ok");
    return ofRoles.length ? ofRoles : all;
  });
  const pieces = periods
    .filter(one => one.started)
    .map(one => {
      const failed = ["failed", "unreachable"].includes(one.state);
      const outcome = (failed && "failed") || (one.changed > 0 && "changed");
      return { ...scale.box(one, one.service || "playbook"), outcome };
    });
  if (current?.waiting_for.includes(name)) {
    const period = { state: "running", started: current.since, ended: null };
    pieces.push({ ...scale.box(period, current.task), outcome: "running" });
  }
  return pieces.sort((a, b) => a.from - b.from);
}

/** @param {JobNode} node @param {Timeline} timeline @param {Scale} scale */
function lane(node, timeline, scale) {
  const { name } = node;
  const onePixel = scale.length / scale.pixels;
  const levelEnds = [0];
  const pieces = piecesOf(name, timeline, scale).map(
    ({ from, to, style, label, title, outcome }) => {
      const free = levelEnds.findIndex(end => end <= from + 3 * onePixel);
      const level = free < 0 ? levelEnds.length : free;
      levelEnds[level] = to;
      const props = {
        class: outcome,
        title: dotted(title, outcome),
        style: { ...style, "--level": level },
      };
      return h("span.piece", props, outcome === "failed" && "! ", label);
    },
  );
  const chosen = address().query.node === name;
  const link = h("a", { href: viewHref({ node: !chosen && name }), "aria-current": chosen }, name);
  return h(
    "div.lane",
    { key: name, class: chosen && "selected", style: { "--levels": levelEnds.length } },
    h("span.who", sign(stateMark(node), node.state), link),
    h("span.track", pieces),
  );
}

/** @param {Scale} scale */
function axis({ length, pixels, percent }) {
  const step = ROUND_TIMES.find(ms => (ms / length) * pixels >= TICK_PX) ?? length / 2;
  const ticks = [];
  for (let ms = step; ms < length * 0.95; ms += step) {
    ticks.push(h("i", { style: { left: percent(ms) } }, duration(ms)));
  }
  return h("div.lane.axis", { "aria-hidden": true }, h("span"), h("span.track", ticks));
}

/** @param {Job} job @param {Timeline} timeline */
export function timelineChart(job, timeline) {
  const scale = scaleOf(job);
  const stages = timeline.stages
    .filter(stage => stage.started)
    .map(stage => stageLink(stage, scale));
  const lanes = [...job.nodes]
    .sort((a, b) => naturalOrder(a.name, b.name))
    .map(node => lane(node, timeline, scale));
  const legend = ["changed", "unchanged", "running"].map(word =>
    h("span", h(`i.piece.${word}`), word),
  );
  return h(
    "section.chart",
    { key: "chart", "aria-label": "Timeline" },
    h("div.lane.stages", h("span.who", "Stage"), h("span.track", stages)),
    lanes,
    axis(scale),
    h("p.legend", legend),
  );
}
