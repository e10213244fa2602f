// Helpers for lists and tables.

/** @template T, K @param {Iterable<T>} items @param {(item: T) => K} keyOf */
export function groupBy(items, keyOf) {
  /** @type {Map<K, T[]>} */
  const groups = new Map();
  for (const item of items) {
    const key = keyOf(item);
    if (!groups.has(key)) groups.set(key, []);
    groups.get(key)?.push(item);
  }
  return groups;
}

/** @template T @param {T[]} items @param {number} size */
export function chunks(items, size) {
  const length = Math.ceil(items.length / size);
  return Array.from({ length }, (_, i) => items.slice(i * size, (i + 1) * size));
}

/**
 * Looks up a key that a user chose, which may be "constructor".
 * @template T @param {Record<string, T>} table @param {string} key
 */
export const lookUp = (table, key) => (Object.hasOwn(table, key) ? table[key] : undefined);

/**
 * Computes a result once for each object.
 * @template {object} T @template R @param {(item: T) => R} compute @returns {(item: T) => R}
 */
export function cached(compute) {
  const results = new WeakMap();
  return item => {
    if (!results.has(item)) results.set(item, compute(item));
    return results.get(item);
  };
}

export const naturalOrder = new Intl.Collator("en", { numeric: true }).compare;
