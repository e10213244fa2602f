// Names the parts of the daemon's responses that the page reads. Only tsc reads this file.
// `npm run check` generates rest.d.ts from openapi.json.

type Schemas = import("./rest.js").components["schemas"];
type Operations = import("./rest.js").operations;
type Paths = import("./rest.js").paths;
type Verb = "get" | "post" | "put" | "patch" | "delete";
/** Each route that openapi.json describes, such as "POST /v1/jobs". */
type Route = {
  [P in keyof Paths]: {
    [V in Verb]: Paths[P][V] extends object ? `${Uppercase<V>} ${P}` : never;
  }[Verb];
}[keyof Paths];
type BodyOf<T extends { responses: { 200: { content: { "application/json": unknown } } } }> =
  T["responses"][200]["content"]["application/json"];
type ItemOf<List extends unknown[] | undefined> = NonNullable<List>[number];

type Adoption = Schemas["Adoption"];
type AuditRecord = Schemas["AuditRecord"];
type AuditVerdict = BodyOf<Operations["verifyAudit"]>;
type Backup = Schemas["Backup"];
type BackupPolicy = Schemas["BackupPolicy"];
type VolumeBackup = Schemas["VolumeBackup"];
type OldCopies = BodyOf<Operations["listOldCopies"]>;
type VolumeBackupList = BodyOf<Operations["listVolumeBackups"]>;
type Bmc = Schemas["Bmc"];
type Check = Schemas["Check"];
type Cluster = Schemas["Cluster"];
type Controller = ItemOf<ControllerGroup["controllers"]>;
type ControllerGroup = Schemas["Controllers"];
type Deliveries = BodyOf<Operations["testNotifications"]>;
type Discovery = Schemas["Discovery"];
type DiskUsage = Schemas["DiskUsage"];
type Downtime = ItemOf<Schemas["JobSummary"]["downtimes"]>;
type FieldChange = Schemas["FieldChange"];
type FleetEvent = Schemas["Event"];
type FleetPlan = Schemas["FleetPlan"];
type Health = Schemas["Health"];
type HealthFinding = ItemOf<HealthRow["folded"]>;
type HealthRow = Schemas["HealthRow"];
type HistoryEntry = Schemas["HistoryEntry"];
type JobNode = ItemOf<Job["nodes"]>;
type Level = Health["verdict"];
type Machine = Schemas["Machine"];
type Me = BodyOf<Operations["getMe"]>;
type Members = Status["services"][string];
type Mute = Schemas["Mute"];
type NodeLoad = Schemas["NodeLoad"];
type PatchPolicy = Schemas["PatchPolicy"];
type Period = Pick<TimelineStage, "state" | "started" | "ended">;
type Plan = Schemas["Plan"];
type Reason = Schemas["Reason"];
type Receiver = Schemas["NotificationReceiver"];
type Remedy = Schemas["HealthRemedy"];
type ScannedMachine = NonNullable<Schemas["NodeStatus"]["machine"]>;
type Service = Schemas["Service"];
type ServiceFact = Schemas["ServiceFact"];
type Status = Schemas["Status"];
type TaskList = BodyOf<Operations["listTasks"]>;
type Timeline = Schemas["Timeline"];
type TimelineStage = ItemOf<Timeline["stages"]>;
type Workload = Schemas["Workload"];
type WorkloadList = BodyOf<Operations["listWorkloads"]>;
type WorkloadReport = Omit<WorkloadList, "workloads">;
type PinFiles = BodyOf<Operations["listPins"]>;
type WorkloadTask = Schemas["WorkloadTask"];

/** Jobs in lists have only the fields that daemon/views.js asks for. */
type Job = Schemas["Job"];

/** The page makes problems of its own too, which have no type or title. */
type Problem = Omit<Schemas["Problem"], "type" | "title">;

/** Nodes in the list have only the fields that daemon/nodes.js asks for. */
type FleetNode = Schemas["Node"] & {
  /** A request may leave out fields of the spec, but a response has all of them. */
  spec: Required<Schemas["NodeSpec"]> & { ssh: Required<NonNullable<Schemas["NodeSpec"]["ssh"]>> };
  /** The page adds the titles of the failing checks that name the node, by their codes. */
  checks?: Record<string, string>;
};

/** openapi.json describes the events of a job only as lines of text. */
interface TaskEvent {
  event: string;
  run: string;
  n: number;
  t: string;
  stage: string;
  host: string;
  door: string;
  service: string;
  task: string;
  status: string;
  changed: boolean;
  ignored: boolean;
  module: boolean;
  ms: number;
  msg?: string;
  value?: string[];
  more?: number;
}
