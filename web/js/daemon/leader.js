// Finds the new leader when the page's controller is lost, and goes there. Only a leader has its
// port open. Its page has another origin, so a short-lived pass in the address signs the user in.
import { viewHref } from "../address.js";
import { find } from "../dom.js";
import { state } from "../state.js";
import { now } from "../text.js";
import { controllers } from "./requests.js";
import { BASE } from "./token.js";

const SEARCH_MS = 2000;
const SILENCE_MS = 5000; // A frozen leader breaks no connection.
const PROXY_ROUNDS = 8; // A balancer needs some seconds to find the new leader.

let rounds = 0;

/**
 * The controllers that the page's policy lets it ask. They are fixed when the page loads.
 * @type {string[] | null}
 */
let allowed = null;

export const otherControllers = () => controllers().filter(url => url !== location.origin);

/**
 * Opens the same view there. An open plan stays behind, since that daemon has not made it.
 * @param {string} url
 */
export function moveTo(url) {
  const { job } = state.view;
  const follow = job && !job.ended && "true";
  const view = viewHref({ code: state.fleet?.me.pass, follow });
  location.replace(`${url}/${job ? view.replace(/\/jobs\/[^?]*/, `/jobs/${job.id}`) : view}`);
}

/** @param {string} base */
function answers(base) {
  const timeout = new AbortController();
  setTimeout(() => timeout.abort(), SEARCH_MS);
  return fetch(`${base}healthz`, { cache: "no-store", signal: timeout.signal }).then(
    () => true,
    () => false,
  );
}

/** Returns the leader, unless the page's own address still answers, as a proxy does with 502. */
async function findLeader() {
  const others = otherControllers();
  const open = await Promise.all(others.map(url => answers(`${url}/`)));
  rounds = open.includes(true) && !(await answers(BASE)) ? rounds + 1 : 0;
  const patience = controllers().includes(location.origin) ? 0 : PROXY_ROUNDS;
  return rounds > patience && others[open.indexOf(true)];
}

export async function watchLeader() {
  if (state.fleet && !document.hidden) {
    const known = (allowed ??= controllers());
    if (now() - state.currentAt > SILENCE_MS) {
      const leader = await findLeader();
      if (leader) moveTo(leader);
    } else if (!state.outage && otherControllers().some(url => !known.includes(url))) {
      if (!find("dialog[open], input:focus") && !state.selection.size) location.reload();
    }
  }
  setTimeout(watchLeader, SEARCH_MS);
}
