// Draws the frame of the page and chooses the view inside it.
import { address } from "../address.js";
import { lookUp } from "../collections.js";
import { moveTo, otherControllers } from "../daemon/leader.js";
import { find, h, show } from "../dom.js";
import { openRows } from "../fleet/checks.js";
import { isCutOff, state } from "../state.js";
import { clock, day, dotted, now, number, person } from "../text.js";
import { has, roleOf } from "../work/rights.js";
import { accountView, signInView } from "./account.js";
import { auditView } from "./audit.js";
import { backupsView } from "./backups.js";
import { controllersView } from "./controllers.js";
import { eventsView, lastEvent } from "./events.js";
import { hardwareView } from "./hardware.js";
import { jobView } from "./job.js";
import { jobsView } from "./job_list.js";
import { scrollLog } from "./job_log.js";
import { nodeView } from "./node.js";
import { nodesView } from "./node_list.js";
import { overview } from "./overview.js";
import { MORE_VIEWS, link, placeholder, plainButton, sign } from "./parts.js";
import { patchingView } from "./patching.js";
import { workloadView, workloadsView } from "./workloads.js";

/**
 * A key that ends in "/" takes an id.
 * @type {Record<string, [string, (fleet: Fleet) => Child]>}
 */
const VIEWS = {
  "": ["overview", overview],
  nodes: ["list", nodesView],
  "nodes/": ["one", nodeView],
  workloads: ["all-workloads", workloadsView],
  "workloads/": ["workload", workloadView],
  jobs: ["all-jobs", jobsView],
  "jobs/": ["job", jobView],
  events: ["all-events", eventsView],
  audit: ["whole-audit", auditView],
  patching: ["patching", patchingView],
  backups: ["all-backups", backupsView],
  controllers: ["all-controllers", controllersView],
  hardware: ["all-hardware", hardwareView],
  account: ["account", accountView],
};

function main() {
  const { path, view, id } = address();
  if (state.signedOut) return h("main.sign", { key: "sign" }, signInView(state.signedOut));
  if (!state.fleet) return h("main", { key: "loading" }, placeholder());
  const [name, content] = lookUp(VIEWS, id ? `${view}/` : view) ?? [];
  return h(
    "main",
    { key: path, class: name, tabindex: -1 },
    content ? content(state.fleet) : h("h1", "There is no such page"),
  );
}

/** @param {string} view @param {string} label */
function tab(view, label, n = 0) {
  const props = { href: `#/${view}`, "aria-current": address().view === view && "page" };
  return h("a", props, label, n > 0 && h("span.n", number(n)));
}

/** @param {Fleet} fleet */
function navigation(fleet) {
  const { status, me } = fleet;
  return [
    h("span.printed", dotted(address().query.q, day(new Date(now())), clock(now()))),
    h("button.skip", { onclick: () => find("main")?.focus() }, "Skip to the content"),
    h(
      "nav",
      { "aria-label": "Views" },
      tab("", "Overview", openRows(fleet).length),
      tab("nodes", "Nodes"),
      tab("workloads", "Workloads"),
      tab("jobs", "Jobs", status.running_jobs.length),
      MORE_VIEWS.map(label => tab(label.toLowerCase(), label)),
      tab("events", "Events"),
      has("read-audit") && tab("audit", "Audit"),
    ),
    h(
      "span.me",
      isCutOff() ? h("span.live.off", "offline") : h("span.live", "live"),
      link("#/account", person(me.name), roleOf(me) && ` (${roleOf(me)})`),
    ),
  ];
}

/** A browser that does not trust a controller's certificate cannot ask it, but its user can. */
function waysOut() {
  const others = otherControllers().map(url => [" ", plainButton(url, () => moveTo(url))]);
  return others.length > 0 && h("p.banner.others", "Another controller may take over:", others);
}

function banners() {
  const { outage, unready, outdated, fleet, notice } = state;
  const age = fleet && `What you see is from ${clock(state.currentAt, true)}. `;
  return h(
    "div",
    { key: "banners", role: "status" },
    outage &&
      h("p.banner.outage", sign("away"), `${outage.detail}. `, age, "The page keeps trying."),
    isCutOff() && waysOut(),
    fleet &&
      !outage &&
      unready &&
      h("p.banner.outage", sign("fault"), `Jobs wait and changes are refused: ${unready.detail}.`),
    outdated &&
      h(
        "p.banner",
        "The daemon was upgraded. ",
        plainButton("Reload", () => location.reload()),
      ),
    notice && h("p.banner.notice", notice),
  );
}

export function drawPage() {
  const { fleet } = state;
  const name = fleet?.cluster.name ?? "clusterctl";
  const focusedNode = find(":focus")?.dataset.node;
  show(/** @type {HTMLElement} */ (find("#page")), [
    h("header.top", { key: "top" }, h("b.cluster", name), fleet && navigation(fleet)),
    banners(),
    main(),
    h("footer.foot", { key: "foot" }, fleet && lastEvent(fleet)),
  ]);
  // A row that moves to another block or group is a new element.
  if (focusedNode) find(`[data-node="${focusedNode}"]`)?.focus({ preventScroll: true });
  const open = fleet && openRows(fleet).length;
  const badge = open ? `(${open}) ` : "";
  document.title = badge + dotted(address().name || address().view, name);
  scrollLog();
}
