/* The answers of Muster's own API (/muster/...), as far as the page reads them. Times are ISO
 * 8601 strings, memory is in bytes, and CPU is in cores. */

export type AppStatus = "running" | "deploying" | "waiting" | "failing" | "unhealthy" | "finished" | "suspended";

export interface Status {
  version: string;
  leader: Master | null;
  this: Master & { leads?: boolean };
  masters: Master[];
  registries?: Registry[];
  agents: { active: number; inactive?: number; unreachable: number };
  apps: number;
  deployments: number;
  tasks: number;
  problems: string[];
  problem_apps?: string[];
  /* So many of the first problems are about apps that are down. */
  outages?: number;
  problems_complete?: boolean;
}

export interface Master {
  id?: string;
  hostname: string;
  ip?: string;
  port?: number;
  /* 0: it has none. */
  marathon_port?: number;
  status?: "leading" | "standby" | "away";
  /* For the leader, the time of its election. For a master that is away, the time when it
   * left. */
  since?: string;
  version?: string;
}

export interface Registry {
  store: string;
  plugin: string;
  why?: string;
}

/* What a deployment waits for. A leader of 0.2.0 sends only `why`. */
export interface Wait {
  why?: string | null;
  wait_kind?: "instances" | "launch" | "job" | "other";
  wait_app?: string;
  /* For an app: the part of `why` that is about the deployment's step and other apps. */
  why_lead?: string;
}

export interface AppRow extends Wait {
  id: string;
  status: AppStatus;
  /* Why the status is "failing", such as "crashing", and the status without that symptom. */
  symptom?: string;
  status_now?: AppStatus;
  /* No instance is known to run, because a host is away. Only the answer about one app has the sentence. */
  outage?: "down" | "unknown";
  outage_why?: string;
  instances: number;
  holdsOnly?: boolean;
  running: number;
  healthy: number;
  unhealthy: number;
  staged: number;
  cpus: number;
  mem: number;
  cpus_used?: number;
  mem_used?: number;
  labels?: Record<string, string>;
  image?: string | null;
  cmd?: string | null;
  /* The names of the containers of a pod. Missing: this is an app. */
  containers?: string[];
  version: string;
  changed?: string;
  has_checks?: boolean;
  deployments?: string[];
  /* The page adds this: a host name of the app whose certificate fails. */
  failingCertificate?: string;
}

export interface AppList {
  /* Identifies this state of the list. Missing if the master can only send the whole
   * list, and not just the changes. */
  version?: string;
  apps: AppRow[];
}

/* GET /muster/services. With view=problems, a service has only its id and its problems. */
export interface ServiceAddress {
  kind: "inner" | "public" | "route";
  port: string;
  text: string;
  url?: string;
  served: boolean;
}

export interface ServiceInstance {
  task: string;
  state: "up" | "down" | "leaving" | "unknown";
  why?: string;
}

export interface Service {
  id: string;
  problems: { text: string; host?: string }[];
  addresses?: ServiceAddress[];
  instances?: ServiceInstance[];
  up?: number;
  instance_count?: number;
}

export interface ServiceList {
  services: Service[];
  hosts: { host: string; connected: boolean; problems: string[] }[];
  host_count?: number;
  gateway_count?: number;
}

export interface AppPage extends AppRow {
  definition: Definition;
  tasks: TaskRow[];
  task_count: number;
  waiting?: string[];
  /* The members of the definition that plugins own. */
  fields?: { name: string; has_plugin: boolean; owns_instances: boolean; text?: string }[];
  /* Members of the definition that do not take effect. */
  warnings?: string[];
  failures?: Failure[];
  deployment?: Deployment | null;
  /* Of the latest release that was no automatic rollback. */
  release_failure?: ReleaseFailure;
  /* Missing: the app has no persistent volumes. */
  volumes?: Volume[];
  /* Missing if the permission is not known. The page then lets the user try. */
  may_change?: boolean;
}

export interface Volume {
  id: string;
  /* docs/reference/muster-api.md lists the states. */
  state: string;
  app?: string;
  instance?: string;
  role?: string;
  path: string;
  size: number;
  node: string;
  host: string;
  task?: string;
  /* How long the data would outlive its app. Missing: nobody knows. */
  keptSeconds?: number;
  notKept?: string;
  keptUntil?: string;
}

export interface SavedBackup {
  id: string;
  time: string;
  bytes?: number;
}

/* An instance of an app that has the member `backup`. */
export interface SavedInstance {
  app: string;
  instance: string;
  host?: string;
  /* Its backups are those of another instance, because they follow a role. */
  standby?: boolean;
  next?: string;
  lacks?: { path: string; message: string }[];
  to: string;
  targetExists?: boolean;
  /* Only this path is saved. It begins with the name of a volume. */
  path?: string;
  /* Says how the last backup has shrunk to nearly nothing. */
  shrunk?: string;
  overdue?: boolean;
  lost?: boolean;
  backups: SavedBackup[];
  last?: { ok: boolean; reason?: string };
  trial?: { ok: boolean; time: string; host?: string; checked?: boolean; reason?: string };
}

export interface BackupList {
  instances: SavedInstance[];
  /* The backups of instances that are gone. */
  former?: { app: string; to: string; backups: SavedBackup[] }[];
  operations: { id: string; kind: string; app?: string; instance: string; to?: string; state: string; note?: string; ended?: string; reason?: string; down?: boolean }[];
}

export interface VolumeList {
  volumes: Volume[];
  awayHosts?: string[];
}

export interface Failure {
  task: string;
  host?: string;
  message?: string;
  at?: string;
  agent?: string;
  state?: string;
}

export interface Deployment extends Wait {
  id: string;
  version?: string;
  /* The first step is 1. 0: not begun. */
  step: number;
  steps: { actions: { action: string; app: string }[] }[];
  canaries?: boolean;
  /* Missing if the leader is too old to have releases. */
  phase?: "rolling" | "canaries" | "watching" | "awaiting_promotion" | "paused";
  /* The id of the deployment that this one rolls back. */
  undoes?: string;
}

export interface ReleaseFailure {
  app: string;
  /* Of the version that has failed. */
  number: number;
  reason: string;
  at: string;
  task?: string;
  host?: string;
  /* Both are missing if the user may not read the task's sandbox. */
  output?: string;
  awaits_output?: boolean;
  rolled_back: boolean;
  /* The id of the rollback. */
  rollback?: string;
  /* No user has asked for the rollback. */
  automatic?: boolean;
}

/* What real requests say about a release. */
export interface Traffic {
  app: string;
  verdict: "too_little" | "no_worse" | "worse";
  text: string;
}

/* GET /muster/deployments/ID */
export interface Outcome extends Pick<Deployment, "phase" | "undoes" | "canaries" | "wait_kind" | "wait_app"> {
  author?: string;
  traffic?: Traffic[];
  failure?: ReleaseFailure;
}

export interface Secret {
  name: string;
  set: string;
  apps: string[];
  /* Missing if the leader is too old to have jobs. */
  jobs?: string[];
  /* The apps that have an older value. */
  outdated: string[];
}

export interface SecretList {
  /* The id of the leader's key. Missing: it has none. */
  key?: string;
  secrets: Secret[];
  problems: string[];
}

export interface SecretChange {
  name: string;
  /* The value is new, or differs from the stored one. */
  changed: boolean;
  /* The apps whose instances are replaced. */
  apps: string[];
}

export interface Version {
  /* The time at which it was stored. An older leader gives nothing else. */
  version: string;
  number?: number;
  release?: "running" | "succeeded" | "failed" | "cancelled";
  failure?: ReleaseFailure;
  author?: string;
  traffic?: Traffic;
  /* The number of an earlier version with the same configuration. */
  restores?: number;
  /* Against the version before. Missing for the oldest version. */
  changes?: { member: string; before?: unknown; after?: unknown }[];
}

export interface VersionList {
  /* The newest comes first. */
  versions: Version[];
  /* The number of the last version that ran well. */
  rollback?: number;
}

/* What a release has done to one thing, or what an order would do. */
export interface Step {
  id: string;
  kind: string;
  action: string;
  changes?: { member: string; before?: unknown; after?: unknown; lines?: unknown }[];
}

export interface ProjectRelease {
  number: number;
  at: string;
  kind: string;
  author?: string;
  commit?: string;
  restores?: number;
  deploymentId?: string;
  outcome: string;
  reason?: string;
  /* Such a release cannot be the target of a rollback. */
  rolledBack?: boolean;
  changes?: Step[];
}

export interface ProjectRow {
  id: string;
  /* "running" only says that some service is wanted. */
  state: "running" | "stopped" | "down" | "removing";
  compose?: boolean;
  release?: ProjectRelease;
}

export interface EndedDeployment {
  id: string;
  /* The time at which it began. */
  version: string;
  ended: string;
  result: "succeeded" | "failed" | "cancelled";
  /* As in Deployment and ReleaseFailure. */
  undoes?: string;
  automatic?: boolean;
  why?: string;
  actions: { action: string; app: string }[];
  app_count: number;
}

export interface Happening {
  at: string;
  bad?: boolean;
  app?: string;
  task?: string;
  text: string;
  user?: string;
}

/* GET /muster/timeline */
export interface Timeline {
  entries: Happening[];
  next?: string;
}

export interface Release {
  at_ms: number;
  app: string;
  number: number;
  user?: string;
  failed: boolean;
}

/* GET /muster/stats. Requests are per second, and memory is in MiB. null: not measured. */
export interface Stats {
  from_ms: number;
  step_ms: number;
  series: Record<"requests" | "errors" | "slow" | "cpus" | "mem", (number | null)[]>;
  totals: Record<"requests" | "errors" | "slow", number>;
  releases: Release[];
}

export interface History {
  /* The leader knows nothing of the time before. */
  since: string;
  deployments: EndedDeployment[];
  events: Happening[];
}

export interface TaskRow {
  id: string;
  app?: string;
  /* Set if the task belongs to a run of this job. */
  job?: string;
  /* Its name, if the task is a container of a pod. */
  container?: string;
  framework?: string;
  node?: string;
  host?: string;
  ip?: string;
  /* "running", "failed" and so on */
  state: string;
  healthy?: boolean;
  canary?: boolean;
  staged?: string;
  started?: string;
  ended?: string;
  version?: string;
  cpus?: number;
  mem?: number;
  ports?: number[];
  why?: string;
  why_kind?: "wait" | "activity" | "check" | "end";
}

export interface TaskPage extends TaskRow {
  /* Whether the user may change the task's app, as in AppPage. */
  may_change?: boolean;
  checks?: CheckResult[];
  warnings?: string[];
  statuses?: { state: string; at?: string; message?: string; reason?: string }[];
}

export interface CheckResult {
  purpose: string;
  protocol: string;
  path?: string;
  command?: string;
  port?: number;
  /* Missing: no result yet. */
  good?: boolean;
  /* Nobody runs the check. `why` gives the reason. */
  left_out?: boolean;
  failures?: number;
  first_success?: string;
  last_success?: string;
  last_failure?: string;
  why?: string;
}

export interface Amounts {
  cpus?: number;
  mem?: number;
  disk?: number;
  gpus?: number;
}

export interface Node {
  id: string;
  hostname: string;
  ip?: string;
  port?: number;
  status: "active" | "away" | "unwell" | "draining" | "drained" | "deactivated";
  /* An operator has stopped new tasks from starting on this host. */
  deactivated?: boolean;
  why?: string | null;
  attributes?: Record<string, string>;
  total: Amounts;
  reserved: Amounts;
  used?: Amounts;
  offered?: Amounts;
  tasks: number;
  version?: string;
  registered?: string;
  drain_deadline?: string;
}

export interface NodeList {
  nodes: Node[];
  /* Hosts whose tasks were given up. The list may be shorter than the count. */
  unreachable?: { id: string; hostname: string; unreachable_since?: string }[];
  unreachable_count?: number;
}

export interface NodePage extends Node {
  task_list?: TaskRow[];
}

export interface Framework {
  id: string;
  name?: string;
  status: "active" | "away" | "ended";
  role?: string;
  roles?: string[];
  user?: string;
  hostname?: string;
  principal?: string;
  webui_url?: string;
  /* Tasks that have not ended. */
  tasks: number;
  registered?: string;
  reregistered?: string;
  ended?: string;
  reserved?: Amounts;
  offered?: Amounts;
}

export interface FrameworkPage extends Framework {
  task_list: TaskRow[];
  /* The number of all tasks, including ended tasks. */
  task_count: number;
}

export interface Role {
  name: string;
  weight: number;
  frameworks: string[];
  /* The resources that tasks and executors of this role hold. */
  reserved: Amounts;
  offered: Amounts;
  /* Reserved for this role by an operator or a framework, even if no task uses these
   * resources. */
  kept: Amounts;
  /* Both members are missing if the role has no quota. A resource that is missing from
   * `limit` is unlimited. */
  guarantee?: Amounts;
  limit?: Amounts;
}

/* An app definition as Marathon's API has it. The page keeps members that it does not know. */
export type Definition = Record<string, unknown> & { id?: string };
