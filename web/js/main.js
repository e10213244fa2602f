// Starts the page and follows changes of the address.
import { address, replaceQuery } from "./address.js";
import { watchLeader } from "./daemon/leader.js";
import { connect, redeem } from "./daemon/sync.js";
import { onTokenChange } from "./daemon/token.js";
import { loadView } from "./daemon/views.js";
import { find } from "./dom.js";
import { onKey } from "./keyboard.js";
import { drawNow, drawWith, redraw, state } from "./state.js";
import { drawPage } from "./views/frame.js";
import { drawDialog } from "./work/dialog.js";
import { resetForm } from "./work/form.js";

/** @type {Map<number, number>} */
const scrollByEntry = new Map();
let shown = place();

function historyEntry() {
  if (!history.state) history.replaceState(Math.random(), "");
  return history.state;
}

function place() {
  return { entry: historyEntry(), path: address().path, after: address().query.after };
}

/** @param {HashChangeEvent} event */
function navigate(event) {
  if (address().query.code) start();
  const isNewView = shown.path !== address().path;
  const turnsPage = shown.after !== address().query.after;
  scrollByEntry.set(shown.entry, scrollY);
  shown = place();
  if (isNewView) state.notice = "";
  if (state.fleet) loadView();
  resetForm(scrollByEntry.has(shown.entry) ? "" : event.oldURL);
  drawNow();
  if (!isNewView && !turnsPage) return;
  scrollTo(0, scrollByEntry.get(shown.entry) ?? 0);
  find("main")?.focus({ preventScroll: true });
}

/** Signs in with the one-time code of `clusterctl ui` or a former leader's pass, if given. */
async function start() {
  const { code } = address().query;
  if (!code) return connect();
  replaceQuery({ code: "" });
  const signedOut = await redeem(code);
  if (!signedOut) return;
  redraw({ signedOut });
  connect();
}

history.scrollRestoration = "manual";
drawWith(() => {
  // The address changes before hashchange arrives. Until then, the state holds the old view's data.
  if (shown.path !== address().path) return;
  drawPage();
  drawDialog();
});
onTokenChange(() => {
  redraw({ fleet: null, signedOut: null, events: [], view: {} });
  connect();
});
addEventListener("hashchange", navigate);
addEventListener("keydown", onKey);
addEventListener("resize", () => redraw());
document.addEventListener("visibilitychange", connect);
start();
watchLeader();
