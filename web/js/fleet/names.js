// Finds nodes by name, id, address, serial, MAC address, range or list, as the daemon does.

const MOST_NAMES = 20000;

/**
 * Expands one item between brackets: 7, 01-10, 1:9:2 or a:c.
 * @param {string} run
 */
function valuesOfRun(run) {
  const [, from, last, step = "1"] =
    /^(\d{1,9}|[a-z])(?:[-:](\d{1,9}|[a-z])(?::(\d+))?)?$/.exec(run.replace(/^:/, "0:")) ?? [];
  const to = last ?? from;
  if (from === undefined || /\d/.test(from) !== /\d/.test(to) || Number(step) === 0) return [];
  const radix = /\d/.test(from) ? 10 : 36;
  const first = parseInt(from, radix);
  const length = Math.floor((parseInt(to, radix) - first) / Number(step)) + 1;
  return Array.from({ length: Math.min(length, MOST_NAMES) }, (_, index) =>
    (first + index * Number(step)).toString(radix).padStart(from.length, "0"),
  );
}

/** @param {string} range */
function namesInRange(range) {
  let names = [""];
  for (const [index, part] of range.split(/\[([^[\]]*)\]/).entries()) {
    const values = index % 2 ? part.split(",").flatMap(run => valuesOfRun(run.trim())) : [part];
    if (names.length * values.length > MOST_NAMES) return [];
    names = names.flatMap(name => values.map(value => name + value));
  }
  return names;
}

/**
 * Returns the words of a list such as m1,w[1-3,7], in lower case.
 * @param {string} list
 */
export function expand(list) {
  const items = list.toLowerCase().match(/(?:\[[^\]]*\]|[^,])+/g) ?? [];
  return items.flatMap(item => namesInRange(item.trim()));
}

/**
 * Returns the digits of a MAC address in any notation.
 * @param {string} text
 */
function macDigits(text) {
  const octets = text.split(/[-:. ]/);
  return octets.map(octet => (octets.length === 6 ? octet.padStart(2, "0") : octet)).join("");
}

/** @param {FleetNode} node */
function machineWords({ id, spec, status }) {
  const prefixes = Array.from(id, (_, index) => id.slice(0, index + 1)).slice(3);
  const macs = (status.hardware?.macs ?? []).map(macDigits);
  return [spec.addr, status.hardware?.serial ?? "", ...macs, ...prefixes];
}

/**
 * A whole name wins over a name without its domain, and that over everything else.
 * @param {string} list
 * @param {FleetNode[]} nodes
 */
export function namedNodes(list, nodes) {
  const words = new Set(expand(list).map(word => word.replace(/\.$/, "")));
  /** @type {Set<FleetNode>} */
  const found = new Set();
  /** @param {(node: FleetNode) => string[]} wordsOf */
  const take = wordsOf => {
    if (!words.size) return;
    const hits = nodes.filter(node => wordsOf(node).some(one => words.has(one.toLowerCase())));
    for (const node of hits) {
      found.add(node);
      for (const one of wordsOf(node)) words.delete(one);
    }
  };
  take(node => [node.name]);
  take(node => [node.name.split(".")[0]]);
  for (const digits of [...words].map(macDigits)) {
    if (/^[0-9a-f]{12}$/.test(digits)) words.add(digits);
  }
  words.delete("");
  take(machineWords);
  return found;
}
