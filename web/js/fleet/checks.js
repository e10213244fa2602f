// Relates the rows of the daemon's verdict to nodes, warnings and majorities.

/** @param {HealthRow[]} rows @returns {HealthFinding[]} */
export const findingsOf = rows => rows.flatMap(row => [row, ...row.folded]);

/** @param {Fleet} fleet */
export const openRows = fleet => fleet.status.health.checks.filter(row => !row.muted);

/**
 * Returns the rows that name the node, or all rows.
 * @param {Fleet} fleet
 */
export const rowsOf = ({ status }, node = "") =>
  status.health.checks.filter(
    row => !node || findingsOf([row]).some(one => one.nodes.includes(node)),
  );

/**
 * Gives each node the checks that name it. An unchanged node keeps its object.
 * @param {FleetNode[]} nodes @param {HealthRow[]} rows
 */
export function withChecks(nodes, rows) {
  /** @type {Map<string, Record<string, string>>} */
  const byNode = new Map();
  for (const { code, title, nodes: names } of findingsOf(rows)) {
    for (const name of names) byNode.set(name, { ...byNode.get(name), [code]: title });
  }
  return nodes.map(node => {
    const checks = byNode.get(node.name);
    return JSON.stringify(checks) === JSON.stringify(node.checks) ? node : { ...node, checks };
  });
}

/** @param {FleetNode} node */
export const isSilent = node =>
  node.status.presence === "Disappeared" || Boolean(node.checks?.Disappeared);

/**
 * Leaves out the warnings that a row already shows.
 * @template {Reason} T @param {T[]} warnings @param {HealthRow[]} rows
 */
export function untold(warnings, rows) {
  const findings = findingsOf(rows);
  return warnings.filter(({ message }) => !findings.some(one => one.detail.includes(message)));
}

/** @param {Members} service */
export const hasMajority = ({ needs, reachable }) => reachable >= needs.majority;
