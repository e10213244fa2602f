// The requests for backups and for the adoption of a swarm.
import { get, request, send } from "../daemon/requests.js";
import { someNames } from "../text.js";
import { badInput } from "./fields.js";
import { follow, job } from "./methods.js";

/** The daemon first asks a destination, or for up to 90 s managers that may be dead. */
const PATIENT_MS = 100000;

/** @param {Values} values */
const backupPath = ({ backup }) => `backups/${encodeURIComponent(backup)}`;

/**
 * @param {string} effect
 * @param {(path: string, values: Values) => Promise<void>} act
 * @returns {Method}
 */
const onBackup = (effect, act) => ({
  needsWriter: true,
  preview: async (_, values) => ({
    note: `\`${(await get(backupPath(values))).file}\` ${effect}.`,
  }),
  start: (_, values) => act(backupPath(values), values),
});

export const checkBackup = onBackup(
  "is compared with its digests",
  async (path, { identity, passphrase }) => {
    const done = await send("POST", `${path}/check`, { identity, passphrase }, "", PATIENT_MS);
    const problem =
      done.backup.problem ||
      (/damaged|unread/.test(done.copy.state) && done.copy.problem) ||
      (done.former_key && !done.content_checked && "it has a former key");
    if (problem) throw badInput(problem, "make a new backup");
  },
);

export const removeBackup = onBackup("is deleted", path => send("DELETE", path));

export const retrieveBackup = onBackup("is replaced by its copy", path =>
  send("POST", `${path}/retrieve`),
);

// A plain link would not carry the token.
export const fetchBackup = onBackup("is downloaded. It holds all secrets", async path => {
  // The daemon takes the seal off.
  const file = (await get(path)).file.replace(/\.sealed$/, "");
  const href = URL.createObjectURL(
    await (await request(`${path}/archive`, { signal: null })).blob(),
  );
  Object.assign(document.createElement("a"), { href, download: file }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60000);
});

/** @type {Method} */
export const backupPolicy = {
  needsWriter: true,
  // A destination is not contacted while its name is being typed.
  async preview(_, { every, at, keep, keep_copies }) {
    const body = { every, at, keep, keep_copies };
    const { deletes } = await send("PATCH", "backups/policy?dry_run=true", body);
    const ids = someNames([...deletes.backups, ...deletes.sets]) || "nothing";
    return { note: `Empty fields stay as they are. The next backup and copy delete ${ids}.` };
  },
  async start(_, { volumes, ...values }) {
    const body = { ...values, ...(volumes && { volumes: volumes === "on" }) };
    await send("PATCH", "backups/policy", body, "", PATIENT_MS);
  },
};

/** @type {Method} */
export const copyBackups = {
  needsWriter: true,
  preview: async () => ({ note: "The controller is backed up anew." }),
  async start(_, values) {
    await send("POST", "backups/copy", values);
  },
};

/** @type {Method} */
export const rotateSealingKey = {
  needsWriter: true,
  preview: async () => ({ note: "All secrets are sealed with a new key. No node changes." }),
  async start() {
    await send("POST", "sealing-key/rotate");
  },
};

/** @type {Method} */
export const lookAtSwarm = {
  needsWriter: true,
  preview: async () => ({
    note: "The controller looks at each member with its key, and changes nothing.",
  }),
  start: (_, values, form) => follow("adoptions", values, form),
};

/**
 * The address serves only the command line.
 * @type {Method}
 */
export const adopt = {
  preview: (kind, values) => job.preview(kind, { ...values, address: undefined }),
  start: async (kind, values, form) => job.start?.(kind, { ...values, address: undefined }, form),
};

/** @type {Method} */
export const recover = {
  preview: (kind, values) =>
    send("POST", "jobs", { ...values, kind, dry_run: true, look: true }, "", PATIENT_MS),
  start: (kind, values, form) =>
    send("POST", "jobs", { ...values, kind }, form.idempotencyKey, PATIENT_MS),
};
