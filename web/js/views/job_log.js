// A job's log as real text. It follows the end until the reader scrolls up.
import { address, viewHref } from "../address.js";
import { cached, chunks } from "../collections.js";
import { jobPath, problemOf, request } from "../daemon/requests.js";
import { LOG_LINES } from "../daemon/views.js";
import { find, h } from "../dom.js";
import { redraw, state } from "../state.js";
import { count, dotted, number, plain } from "../text.js";
import { link, plainButton, section } from "./parts.js";

const BLOCK_LINES = 100;
let reader = { job: "", follows: true, top: 0 };

/** The columns are padded with spaces, so that copied lines still form a table. */
const line = cached((/** @type {TaskEvent} */ result) => {
  const names = state.view.job?.nodes.slice(0, 100) ?? [];
  let outcome = result.ignored ? "ignored" : result.status;
  if (outcome === "ok" && result.changed) outcome = "changed";
  const columns = [
    new Date(result.t).toTimeString().slice(0, 8),
    result.host.padEnd(Math.max(0, ...names.map(node => node.name.length))),
    (result.service || "-").padEnd(13),
    outcome.padEnd(7),
    (result.ms >= 1000 ? `${(result.ms / 1000).toFixed(1)} s` : "").padStart(7),
    result.task,
  ];
  const message = result.status !== "ok" && result.msg ? `: ${result.msg}` : "";
  return h("div.line", { class: outcome }, columns.join("  ") + message);
});

/** @param {boolean} on */
function follow(on) {
  if (reader.follows !== on) redraw();
  reader.follows = on;
}

/** @param {HTMLElement} log */
const distanceToEnd = log => log.scrollHeight - log.scrollTop - log.clientHeight;

/** @param {{target: HTMLElement}} event */
function onScroll({ target: log }) {
  if (log.scrollTop === reader.top) return;
  if (distanceToEnd(log) < 4) follow(true);
  else if (log.scrollTop < reader.top) follow(false);
  reader.top = log.scrollTop;
}

/** Scrolls to the end of the log, or once to the first failure of a job that has ended. */
export function scrollLog(tries = 5) {
  const log = find("#log");
  if (!log) return;
  onScroll({ target: log }); // The event for the reader's last move may still be on its way.
  if (!reader.follows) return;
  const failed = state.view.job?.ended && find("#log .failed, #log .unreachable");
  if (failed) {
    const offset = failed.getBoundingClientRect().top - log.getBoundingClientRect().top;
    if (!log.dataset.failureShown) log.scrollTop += offset - log.clientHeight / 2;
    log.dataset.failureShown = "true";
  } else if (distanceToEnd(log) > 1) {
    log.scrollTop = log.scrollHeight;
    // A block gets its true height only when it comes into sight.
    if (tries) requestAnimationFrame(() => scrollLog(tries - 1));
  }
  reader.top = log.scrollTop;
}

/**
 * A plain link could not send the token.
 * @param {Job} job
 */
async function download({ id }) {
  try {
    const response = await request(`${jobPath(id)}/log`, { signal: null });
    const href = URL.createObjectURL(await response.blob());
    Object.assign(document.createElement("a"), { href, download: `${id}.log` }).click();
    URL.revokeObjectURL(href);
  } catch (error) {
    redraw({ notice: problemOf(error).detail });
  }
}

/** @param {JobLog} log */
function resultLines(log) {
  const { node, stage } = address().query;
  const shown = log.results.filter(
    result => (!node || result.host === node) && (!stage || result.stage === stage),
  );
  return {
    about: dotted(
      count(shown.length, "result"),
      node,
      plain(stage),
      log.cut && "earlier ones left out",
    ),
    links: [
      link(viewHref({ as: "output" }), "Ansible's output"),
      (node || stage) && link(viewHref({ node: "", stage: "" }), "Show all"),
    ],
    content: chunks(shown, BLOCK_LINES).map(block =>
      h("div.block", { style: { "--rows": block.length } }, block.map(line)),
    ),
  };
}

/**
 * Each line is its own text node, so that new lines do not undo a selection.
 * @param {string} output
 */
function outputLines(output) {
  const lines = output.match(/[^\n]*\n|[^\n]+/g) ?? [];
  return {
    about: lines.length >= LOG_LINES && `the last ${number(LOG_LINES)} lines`,
    links: link(viewHref({ as: "" }), "Results"),
    content: h("div.output", lines),
  };
}

/** @param {Job} job @param {JobLog} log @param {string} [output] */
export function jobLog(job, log, output) {
  if (reader.job !== job.id || !find("#log")) reader = { job: job.id, follows: true, top: 0 };
  if (log.problem) return section("Log", null, h("p.none", log.problem.detail));
  const { about, links, content } = output === undefined ? resultLines(log) : outputLines(output);
  const tools = [
    h("span.dim", about),
    links,
    plainButton("Download", () => download(job)),
    !job.ended &&
      plainButton(reader.follows ? "Stop following" : "Follow the end", () =>
        follow(!reader.follows),
      ),
  ];
  const props = {
    id: "log",
    tabindex: 0,
    role: "log",
    "aria-live": "off",
    "aria-label": "Log",
    onscroll: onScroll,
  };
  return section("Log", tools, h("div.log", props, content));
}
