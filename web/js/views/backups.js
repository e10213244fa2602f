// The backups of the cluster's data, the way back from a lost majority, and the rotation of keys.
import { h } from "../dom.js";
import { state } from "../state.js";
import { dotted, duration, number } from "../text.js";
import { ROTATIONS } from "../work/cluster_actions.js";
import { actionLink } from "../work/links.js";
import { failure, placeholder, section, sign, table, time } from "./parts.js";

/** @type {Record<string, Mark>} */
const STATE_MARKS = { ok: "well", verified: "well", unchecked: "unknown" };

/** @param {Backup} one */
function backupRow(one) {
  const { id, time: when, cause, services, bytes, encrypted, state: now, problem } = one;
  const away = state.view.policy?.copy.backups.includes(id);
  return [
    [sign(STATE_MARKS[now] ?? "fault"), time(when), h("small", id)],
    [Object.keys(services).join(", "), h("small", problem)],
    dotted(
      now === "ok" && one.verified ? "verified" : now,
      cause,
      `${number(Math.ceil(bytes / 1000))} kB`,
      encrypted ? "encrypted" : one.sealed && "sealed",
      away && "copied",
    ),
    h(
      "div.acts",
      ["backup-check", "backup-fetch", "backup-rm"].map(kind => actionLink(kind, { backup: id })),
      away && now !== "ok" && actionLink("backup-retrieve", { backup: id }),
      actionLink("restore", { from_backup: id }),
    ),
  ];
}

/** @param {VolumeBackup} one */
function volumeRow({
  id,
  time: when,
  node,
  services,
  state: now,
  bytes,
  paused_ms: pause,
  volumes,
}) {
  return [
    [sign(STATE_MARKS[now] ?? "fault"), time(when), h("small", id)],
    [`${services.join(", ")} on ${node}`, h("small", volumes.map(one => one.source).join(", "))],
    dotted(now, `${number(Math.ceil(bytes / 1e6))} MB`, `paused for ${number(pause)} ms`),
    h(
      "div.acts",
      actionLink("workload-restore", { workload: services[0], backup: id, origin: node }),
    ),
  ];
}

/** @param {VolumeBackupList} list @param {Parameters<typeof table>[1]} heads */
function volumeSection({ backups, services, summary, next }, heads) {
  const troubled = services.filter(one => one.lack || one.problem);
  return section(
    "Backups of volumes",
    null,
    h(
      "p",
      summary ? `${summary}.` : "Volumes are not included. The schedule's dialog turns that on.",
    ),
    troubled.map(({ name, lack, problem, hint }) =>
      failure([lack || name, problem].filter(Boolean).join(": "), hint),
    ),
    backups.length > 0 && table("backups", heads, backups.map(volumeRow)),
    next &&
      h("p.none", h("code", "clusterctl cluster backups ls --volumes"), " lists the older ones."),
  );
}

/** @param {BackupPolicy} policy */
function copies({ controller, to, copy }) {
  if (!controller) return h("p.none", "The controller is not backed up, and nothing is copied.");
  return [
    h(
      "p.none",
      `The controller is backed up too. Copies go ${to ? `to ${to}` : "nowhere"}`,
      to && (copy.time ? ["; the last is from ", time(copy.time)] : "; none has arrived"),
      copy.read_back && [", read back ", time(copy.read_back)],
      ".",
    ),
    copy.trouble && failure(copy.trouble, ""),
    h(
      "p.acts",
      actionLink("backup-copy"),
      actionLink("backup-fetch", { backup: "controller" }, "Download the controller's backup"),
    ),
  ];
}

/** @param {BackupPolicy} policy */
function schedule({ every, next, keep, encryption, trouble }) {
  const words = every ? `One is made every ${duration(every * 1000)}` : "No schedule is set";
  return [
    h(
      "p.none",
      `${words}; ${keep || "all"} are kept. Encryption: ${encryption}.`,
      next && [" The next is due at ", time(next), "."],
    ),
    trouble && failure(trouble, ""),
  ];
}

export function backupsView() {
  const { backups, policy, volumes, problem } = state.view;
  if (!backups || !policy || !volumes) return placeholder(problem);
  const heads = () => ["Made", "Services", "State", h("span.unseen", "Action")];
  const keys = Object.keys(ROTATIONS).map(what => actionLink(`rotate-${what}`, {}, what));
  return [
    h("h1", "Backups and keys"),
    section(
      "Backups",
      [actionLink("backup"), actionLink("backup-policy"), actionLink("recover")],
      schedule(policy),
      copies(policy),
      backups.length > 0 && table("backups", heads(), backups.map(backupRow)),
    ),
    volumeSection(volumes, heads()),
    section("Rotate a key", null, h("p.acts", keys)),
  ];
}
