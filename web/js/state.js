// Holds what the page knows. After a change, the page is drawn once in the next frame.

/** @type {State} */
export const state = {
  fleet: null,
  events: [],
  view: {},
  signedOut: null,
  outage: null,
  overdue: false,
  unready: null,
  currentAt: 0,
  outdated: false,
  notice: "",
  selection: new Set(),
  tabStop: "",
};

/** While this holds, the page does not know how the cluster is. */
export const isCutOff = () => Boolean(state.outage) || state.overdue;

let draw = () => {};
let frame = 0;

/** @param {() => void} drawPage */
export function drawWith(drawPage) {
  draw = drawPage;
}

export function drawNow() {
  cancelAnimationFrame(frame);
  frame = 0;
  draw();
}

/** @param {Partial<State>} [change] */
export function redraw(change) {
  Object.assign(state, change);
  frame ||= requestAnimationFrame(drawNow);
}

/**
 * Shows the notice together with the next view. A frame later, it would move what is being clicked.
 * @param {string} notice
 */
export function noticeOnArrival(notice) {
  const show = () => {
    state.notice = notice;
    drawNow();
  };
  addEventListener("hashchange", show, { once: true });
}

/**
 * Selects the nodes, or deselects them if all are selected.
 * @param {string[]} names
 */
export function toggleSelection(names) {
  const all = names.every(name => state.selection.has(name));
  for (const name of names) state.selection[all ? "delete" : "add"](name);
  redraw();
}
