// Shows what takes the space on the disks of a node.
import { h } from "../dom.js";
import { number, size } from "../text.js";
import { copyable, table } from "../views/parts.js";

/** @param {DiskUsage} usage */
export function usageView({ disks, largest, complete }) {
  const diskRows = disks.map(disk => [
    disk.mount,
    size(disk.size_mb),
    size(disk.free_mb),
    number(disk.free_inodes),
  ]);
  const rows = largest.map(({ what, size_mb: mb, hint }) => [
    what,
    size(mb),
    hint && h("p.cure", copyable(hint)),
  ]);
  return [
    table("disks", ["Disk", "Size", "Free", "Free inodes"], diskRows),
    table("largest", ["Largest", "Size", "To free it, run on the node"], rows),
    h("p.note", !complete && "The time ran out, so this is incomplete. ", "Nothing was deleted."),
  ];
}
