// Handles "/" for the filter, and arrows and space in lists and racks.
import { lookUp } from "./collections.js";
import { find } from "./dom.js";
import { redraw, toggleSelection } from "./state.js";

const SLASH_OFF = "clusterctl slash off";
/** @type {Record<string, number>} */
const ROW_STEPS = { ArrowDown: 1, ArrowUp: -1, Home: -Infinity, End: Infinity };
/** @type {Record<string, number[]>} */
const DIRECTIONS = { ArrowDown: [0, 1], ArrowUp: [0, -1], ArrowLeft: [-1, 0], ArrowRight: [1, 0] };

export const slashIsOn = () => !localStorage.getItem(SLASH_OFF);

/** A one-key shortcut disturbs speech input, so it can be switched off. */
export function toggleSlash() {
  localStorage.setItem(SLASH_OFF, slashIsOn() ? "true" : "");
  redraw();
}

function focusFilter() {
  if (find("#filter")) return find("#filter")?.focus();
  addEventListener("hashchange", () => find("#filter")?.focus(), { once: true });
  location.hash = "#/nodes";
}

/** @param {Element} element */
function centre(element) {
  const box = element.getBoundingClientRect();
  return [box.x + box.width / 2, box.y + box.height / 2];
}

/** @param {HTMLElement} from @param {HTMLElement[]} cells @param {number[]} direction */
function nearestCell(from, cells, [right, down]) {
  const [fromX, fromY] = centre(from);
  let best = { cell: from, distance: Infinity };
  for (const cell of cells) {
    const [x, y] = centre(cell);
    const ahead = (x - fromX) * right + (y - fromY) * down;
    const distance = ahead + 2 * Math.abs(right ? y - fromY : x - fromX);
    if (ahead > 2 && distance < best.distance) best = { cell, distance };
  }
  return best.cell;
}

/** @param {HTMLElement} from @param {string} key */
function neighbour(from, key) {
  const all = /** @type {HTMLElement[]} */ ([...document.querySelectorAll("[data-node]")]);
  if (from.matches(".cell")) {
    const direction = lookUp(DIRECTIONS, key);
    return direction && nearestCell(from, all, direction);
  }
  const step = lookUp(ROW_STEPS, key);
  return step && all[Math.max(0, Math.min(all.length - 1, all.indexOf(from) + step))];
}

/** @param {KeyboardEvent} event */
export function onKey(event) {
  const target = /** @type {HTMLElement} */ (event.target);
  if (event.ctrlKey || event.metaKey || event.altKey || find("dialog[open], .sign")) return;
  const name = target.dataset.node;
  const next = name && neighbour(target, event.key);
  if (next) {
    next.focus();
    redraw({ tabStop: next.dataset.node });
  } else if (name && event.key === " ") {
    toggleSelection([name]);
  } else if (event.key === "/" && slashIsOn() && !target.matches("#filter, select")) {
    focusFilter();
  } else {
    return;
  }
  event.preventDefault();
}
