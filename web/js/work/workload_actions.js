// These rows of the table of actions decide where a service has its data.

/** @type {Record<string, Action>} */
export const WORKLOAD_ACTIONS = {
  "workload-move": {
    label: "Move",
    title: "Move a service with its data",
    command: "workload move",
    required: ["workload", "destination"],
    positional: ["workload"],
    more: ["source", "copy_binds", "leave_data"],
  },
  "workload-pin": {
    label: "Pin",
    title: "Pin services or stacks to their data",
    command: "workload pin",
    positional: ["workload"],
    fields: ["workload", "destination"],
    more: ["name_volumes"],
  },
  "workload-start-empty": {
    label: "Start empty",
    title: "Start a service without its data",
    command: "workload start-empty",
    required: ["workload"],
    positional: ["workload"],
    fields: ["destination"],
    danger: true,
  },
  "workload-restore": {
    label: "Restore",
    title: "Restore the volumes of a service",
    command: "workload restore",
    required: ["destination"],
    positional: ["workload"],
    fields: ["workload", "origin", "path", "drill"],
    more: ["backup", "as", "leave_data"],
    danger: true,
  },
};
