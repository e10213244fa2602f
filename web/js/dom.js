// Updates the document to match a description. Elements that still fit are kept, and with them
// focus, scroll position and selected text. Strings only ever become text nodes.

/** @type {WeakMap<Node, View>} */
const shown = new WeakMap();
/** @type {WeakMap<View, Element>} */
const madeFrom = new WeakMap();
const USER_STATE = new Set(["value", "checked"]);

/**
 * Describes an element, as in h("a.act", { href }, "Drain"). The properties are optional.
 * An element that comes and goes among its siblings needs the property `key`.
 * @param {string} name @param {Record<string, any> | Child} [first] @param {Child[]} rest
 * @returns {View}
 */
export function h(name, first, ...rest) {
  const [tag, ...classes] = name.split(".");
  const hasProps = first && typeof first === "object" && !Array.isArray(first) && !first.tag;
  /** @type {Record<string, any>} */
  const props = hasProps ? first : {};
  if (props.class) classes.push(props.class);
  if (classes.length) props.class = classes.join(" ");
  return { tag, props, children: flatten(hasProps ? rest : [/** @type {Child} */ (first), rest]) };
}

/** @param {Child} child @param {(View | string)[]} list */
function flatten(child, list = []) {
  if (Array.isArray(child)) child.forEach(one => flatten(one, list));
  else if (typeof child === "number") list.push(String(child));
  else if (child) list.push(child);
  return list;
}

/** @param {any} element @param {string} name @param {any} value */
function setProperty(element, name, value) {
  if (name === "key") return;
  if (name.startsWith("on") || USER_STATE.has(name)) {
    if (element[name] !== value || element.tagName === "OPTION") element[name] = value ?? null;
  } else if (name === "style") {
    for (const key in value) element.style.setProperty(key, value[key]);
    if (!value) element.removeAttribute(name);
  } else if (value === undefined || value === null || value === false) {
    element.removeAttribute(name);
  } else {
    element.setAttribute(name, value);
  }
}

/** @param {Element} element @param {View} view */
function update(element, view) {
  if (shown.get(element) === view) return;
  const before = shown.get(element)?.props ?? {};
  updateChildren(element, view.children);
  for (const name in before) {
    if (!(name in view.props)) setProperty(element, name, undefined);
  }
  for (const name in view.props) {
    const value = view.props[name];
    if (value !== before[name] || USER_STATE.has(name)) setProperty(element, name, value);
  }
  shown.set(element, view);
  if (view.props.key !== undefined) madeFrom.set(view, element);
}

/**
 * Removes the elements whose keys are gone, and returns the other keyed ones.
 * @param {Element} parent @param {(View | string)[]} children
 */
function keepKeyed(parent, children) {
  const wanted = new Set(children.map(child => typeof child === "object" && child.props.key));
  const kept = new Map();
  for (const element of [...parent.children]) {
    const key = shown.get(element)?.props.key;
    if (key === undefined) continue;
    if (wanted.has(key)) kept.set(key, element);
    else element.remove();
  }
  return kept;
}

/**
 * Puts a removed element back if its very description returns, as rows do when a filter widens.
 * @param {View} view
 */
function restoreOrCreate(view) {
  const removed = madeFrom.get(view);
  const fits = removed && !removed.isConnected && shown.get(removed) === view;
  return fits ? removed : document.createElement(view.tag);
}

/** @param {View | string} child @param {Node | null | undefined} old @returns {Node} */
function reuseOrCreate(child, old) {
  if (typeof child === "string") {
    if (!(old instanceof Text)) return new Text(child);
    if (old.data !== child) old.data = child;
    return old;
  }
  const before = old && shown.get(old);
  const fits = before?.tag === child.tag && before.props.key === child.props.key;
  const element = fits ? /** @type {Element} */ (old) : restoreOrCreate(child);
  update(element, child);
  return element;
}

/** @param {Element} parent @param {(View | string)[]} children */
function updateChildren(parent, children) {
  const keyed = parent.firstElementChild && keepKeyed(parent, children);
  let next = parent.firstChild;
  const removeNext = () => {
    const unused = /** @type {ChildNode} */ (next);
    next = unused.nextSibling;
    unused.remove();
  };
  for (const child of children) {
    const key = typeof child === "object" ? child.props.key : undefined;
    const kept = keyed?.get(key);
    keyed?.delete(key);
    // Moving a kept element past leftovers would cost it the focus.
    while (kept && next && shown.get(next)?.props.key === undefined) removeNext();
    const node = reuseOrCreate(child, key === undefined ? next : kept);
    if (node === next) next = node.nextSibling;
    else parent.insertBefore(node, next);
  }
  while (next) removeNext();
}

/** @param {Element} parent @param {Child} content */
export const show = (parent, content) => updateChildren(parent, flatten(content));

/** @type {(selector: string) => HTMLElement | null} */
export const find = selector => document.querySelector(selector);

/** @param {(value: string) => void} use @returns {(event: any) => void} */
export const withValue = use => event => use(event.target.value);
