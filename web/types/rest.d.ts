// The parts of the daemon's responses that the page reads. openapi.json describes them.

interface Reason {
  code: string;
  message: string;
  hint?: string;
  node?: string;
  override?: string[];
}

interface Problem {
  status: number;
  code: string;
  detail: string;
  hint?: string;
  override?: string[];
  problems?: Reason[];
}

type Level = "ok" | "warning" | "critical" | "unknown";

interface Remedy {
  label: string;
  command: string;
  nodes: string[];
  request?: { kind: string; nodes?: string[] };
  action?: string;
  job?: string;
  only_shows?: boolean;
  after?: string;
}

interface Mute {
  reason: string;
  by: string;
  until: string;
}

interface HealthFinding {
  code: string;
  severity: Level;
  title: string;
  detail: string;
  nodes: string[];
  range: string;
}

interface HealthRow extends HealthFinding {
  since: string;
  advice: string;
  remedies: Remedy[];
  folded: HealthFinding[];
  job?: string;
  muted?: Mute;
}

interface Health {
  verdict: Level;
  summary: string;
  looks: { enabled: boolean; managers_seen: string | null; workers_seen: string | null };
  checks: HealthRow[];
}

interface Members {
  members: number;
  reachable: number;
  tolerates: number;
}

interface Workload {
  name: string;
  mode: string;
  image: string;
  running: number;
  wanted: number;
  updating: boolean;
  reason: string;
}

interface WorkloadTask {
  service: string;
  slot: number;
  node: string;
  state: string;
  desired: string;
  message: string;
  since: string;
}

interface WorkloadReport {
  observed: string | null;
  current: boolean;
  note: string;
  next?: string;
}

interface WorkloadList extends WorkloadReport {
  workloads: Workload[];
}

interface TaskList extends WorkloadReport {
  tasks: WorkloadTask[];
}

interface Discovery {
  id: string;
  state: "running" | "ended";
  machines: { addr: string; finding: string; node: string; message: string; hint?: string }[];
  silent: string[];
}

interface NodeLoad {
  name: string;
  observed: string;
  current: boolean;
  cpu?: { percent: number; count: number; seconds: number };
  memory?: { percent: number; used_mb: number; size_mb: number };
  disks: { mount: string; percent: number; free_mb: number }[];
}

interface DiskUsage {
  disks: { mount: string; size_mb: number; free_mb: number; free_inodes: number }[];
  largest: { what: string; size_mb: number; hint: string }[];
  complete: boolean;
}

interface Status {
  services: Record<string, Members & { list: { name: string; reachable: boolean }[] }>;
  vip?: { address: string; holders: string[] } | null;
  running_jobs: Job[];
  health: Health;
  warnings?: (Reason & { nodes: string[] })[];
}

interface Me {
  name: string;
  read_only: boolean;
  expires: string | null;
  page: string;
  manages_controllers: boolean;
  roles: string[];
  scope: { selector: string; host_group: string } | null;
  rights: string[];
  job_kinds: string[];
  /** The nodes inside the scope, if there is one. */
  nodes?: string[];
  pass?: string;
}

interface AuditRecord {
  number: number;
  time: string;
  who: string;
  login: string;
  token: string;
  role: string;
  from: string;
  act: string;
  what: string;
  nodes: string[];
  job: string;
  reason: string;
  outcome: string;
}

interface AuditVerdict {
  intact: boolean;
  checked: number;
  anchor: string;
  problems: Reason[];
}

interface Cluster {
  id: string;
  name: string;
  host_groups: string[];
  ssh_public_key?: string;
}

/** Nodes in the list have only the fields that daemon/nodes.js asks for. */
interface FleetNode {
  id: string;
  name: string;
  role: string;
  failure_domain?: { name: string; source: string; chassis: string; slot: string };
  /** The page adds the titles of the failing checks that name the node, by their codes. */
  checks?: Record<string, string>;
  spec: {
    addr: string;
    ssh: { user: string; port: number; host_key: string };
    acceptance: string;
    allocation: string;
    host_group: string;
    capabilities: string[];
    availability: string;
    labels: Record<string, string>;
  };
  status: {
    lifecycle: string;
    presence: string;
    last_seen: string | null;
    adopted?: string;
    applied: { availability: string; capabilities: string[] } | null;
    services: Record<string, ServiceFact>;
    machine?: ScannedMachine;
    hardware: Record<string, string> | null;
    requested?: {
      host_group?: string;
      capabilities?: string[];
      labels?: Record<string, string>;
      token?: string;
    };
    warnings?: (Reason & { service: string; fault?: boolean })[];
    conditions: { type: string; reason: string }[];
    maintenance?: { kind: string; reason: string; owner: string; until: string | null } | null;
  };
}

interface ServiceFact {
  version: string;
  healthy: boolean;
  message: string;
  cause?: string;
  role: string;
  observed: string;
}

interface Service {
  name: string;
  nodes: number;
  healthy: number;
  versions: Record<string, number>;
  unhealthy: { name: string }[];
  quorum?: Members | null;
  upgradable: boolean;
  offered?: string[];
}

interface HistoryEntry {
  type: string;
  time: string;
  message: string;
  job?: string;
  by?: string;
  reason?: string;
}

interface FleetEvent {
  seq: number;
  time: string;
  type: string;
  node?: string;
  job?: string;
  message: string;
}

interface JobNode {
  name: string;
  state: string;
  message: string;
  up_to_date?: boolean;
  differences?: { service: string; message: string }[];
}

/** Jobs in lists have only the fields that daemon/views.js asks for. */
interface Job {
  id: string;
  kind: string;
  title: string;
  state: string;
  initiator: string;
  created: string;
  started: string | null;
  ended: string | null;
  error: string;
  hint: string;
  resumable: boolean;
  cancel_requested: boolean;
  pause_requested: boolean;
  continues?: string;
  continued_by?: string;
  resumed_by?: string;
  waiting?: { job?: string } | null;
  request: { reason?: string };
  stages: { name: string; state: string; batch: number }[];
  nodes: JobNode[];
  causes: { line: string; hint: string }[];
  problems: Reason[];
  warnings: Reason[];
  freed?: Reason[];
}

interface Period {
  state: string;
  started: string | null;
  ended: string | null;
}

interface TimelineStage extends Period {
  name: string;
  nodes: { name: string; services: (Period & { service: string; changed: number })[] }[];
}

interface Timeline {
  complete: boolean;
  current: { service: string; task: string; since: string; waiting_for: string[] } | null;
  stages: TimelineStage[];
}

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

interface PlanStage {
  only_if?: string;
  name: string;
  nodes: string[];
  batch?: number;
  changes: boolean;
}

interface Quorum {
  before: number;
  after: number;
  tolerates: number;
  tolerates_now?: number;
  tolerates_meanwhile?: number;
}

interface CleanedNode {
  name: string;
  containers?: string[];
  container_count?: number;
  volumes?: string[];
  volume_count?: number;
}

interface SwarmMember {
  host_name: string;
  addr: string;
  role: string;
  finding: string;
  availability?: string;
  engine_version?: string;
  node?: string;
  new_fingerprint?: string;
  services?: string[];
  labels?: object;
  vars?: object;
  note?: object;
  message?: string;
  hint?: string;
}

interface Adoption {
  id: string;
  address: string;
  state: string;
  error?: { message: string; hint: string };
  members?: SwarmMember[];
  globals?: object;
  needs?: { variable: string; why: string }[];
  later: Reason[];
  warnings: Reason[];
}

interface Bmc {
  name: string;
  url: string;
  user: string;
  state: string;
  scanned: string | null;
  failure?: { message: string; hint: string };
  job?: string;
}

interface ScannedMachine {
  bmc: string;
  model: string;
  form: string;
  chassis: string;
  slot: string;
  profile: string;
  power: string;
  seen: string;
  faults: { code: string; severity: string; text: string }[];
}

interface Machine extends ScannedMachine {
  serial: string;
  node: string;
  doubt: string;
}

interface Backup {
  id: string;
  time: string;
  cause: string;
  services: Record<string, unknown>;
  bytes: number;
  encrypted: boolean;
  state: string;
  problem: string;
}

interface BackupPolicy {
  every: number | null;
  next: string | null;
  keep: number;
  encryption: string;
  trouble: string;
  controller: boolean;
  to: string;
  copy: { time: string | null; backups: string[]; trouble: string };
}

interface Plan {
  notes?: string[];
  cleanup?: { level: string; nodes: CleanedNode[] };
  stages: PlanStage[];
  later?: number;
  quorum?: Record<string, Quorum>;
  warnings: Reason[];
}

interface FieldChange {
  field: string;
  from: unknown;
  to: unknown;
}

interface FleetPlan {
  nodes: { name: string; what: string; fields?: FieldChange[] }[];
  globals: FieldChange[];
  warnings: Reason[];
}

interface Controller {
  name: string;
  url: string;
  role: string;
  voter: boolean;
  version: string;
  problems: string[];
}

interface ControllerGroup {
  group: boolean;
  controllers: Controller[];
  failure?: string;
}
