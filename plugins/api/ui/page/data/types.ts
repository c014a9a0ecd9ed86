/* The objects of Muster's own API (/muster/...). scripts/generate-from-api writes this file
 * from the plugins' openapi.json. An older leader may leave out required members. */

/* The page keeps the members of a definition that it does not know. */
export type Definition = Record<string, unknown> & { id?: string };

export type JobDefinition = {
  id: string;
  description?: string;
  labels?: Record<string, string>;
  dependencies?: (string | {
    id?: string;
  })[];
  schedules?: {
    id: string;
    cron: string;
    timezone?: string;
    startingDeadlineSeconds?: number;
    concurrencyPolicy?: "ALLOW" | "FORBID" | "REPLACE";
    enabled?: boolean;
    nextRunAt?: unknown;
  }[];
  $schema?: string;
  run: {
    cmd?: string;
    args?: string[];
    user?: string;
    cpus?: number;
    mem?: number;
    disk?: number;
    gpus?: number;
    resourceLimits?: {
      cpus?: number | string;
      mem?: number | string;
    };
    env?: Record<string, string | {
      secret: string;
    }>;
    secrets?: Record<string, {
      source: string;
    }>;
    build?: Record<string, unknown> | string;
    files?: {
      path: string;
      text?: string;
      base64?: string;
      secret?: string;
      folder?: boolean;
      link?: string;
      blob?: string;
      owner?: string;
      mode?: string;
      from?: string;
    }[] | null;
    artifacts?: {
      uri: string;
      extract?: boolean;
      executable?: boolean;
      cache?: boolean;
      destPath?: string;
    }[];
    volumes?: {
      containerPath: string;
      mode?: "RW" | "RO";
      hostPath?: string;
      secret?: string;
      persistent?: {
        size: number;
        type?: "root" | "path" | "mount";
        maxSize?: number;
        constraints?: unknown[][];
        profileName?: unknown;
      };
      external?: {
        name: string;
        provider: string;
        options?: Record<string, unknown>;
        size?: number;
        shared?: boolean;
      };
    }[];
    networks?: {
      mode?: "host" | "container" | "container/bridge" | "none";
      name?: string;
      labels?: unknown;
    }[];
    segments?: (string | {
      name: string;
      internal?: boolean;
    })[] | null;
    sharedNetworks?: string[] | null;
    keptDefaults?: string[] | null;
    borrows?: {
      containerPath: string;
      app: string;
      volume: string;
    }[] | null;
    docker?: {
      image: string;
      forcePullImage?: boolean;
      privileged?: boolean;
      parameters?: {
        key: string;
        value: string;
      }[];
      pullConfig?: {
        secret?: string;
      };
    };
    ucr?: {
      image: {
        id: string;
        kind?: "docker";
        forcePull?: boolean;
        pullConfig?: {
          secret?: string;
        };
      };
      privileged?: boolean;
    };
    placement?: {
      constraints?: {
        attribute: string;
        operator: "EQ" | "IS" | "LIKE" | "UNLIKE";
        value?: string;
      }[];
    };
    restart?: {
      policy?: "NEVER" | "ON_FAILURE";
      retries?: number;
      delaySeconds?: number;
      activeDeadlineSeconds?: number;
    };
    maxLaunchDelay?: number;
    taskKillGracePeriodSeconds?: number;
    timeLimitSeconds?: number;
    like?: string;
    likeVolumes?: boolean;
  };
};

/* A refusal. */
export interface Refusal {
  message: string; // says what is wrong
  candidates?: string[]; // up to five tasks that have the given short name
  deployments?: {
    id: string;
  }[]; // the deployments that are in the way
  details?: {
    path?: string; // such as `/definitions(0)/apps(1)/cpus`
    otherPath?: string;
    unknownIn?: string;
    errors: string[];
    settings?: {
      setting: string;
      reason: string;
    }[];
  }[]; // the faults of definitions
  busy?: boolean; // the project is busy, so try again
  missing?: boolean; // the project does not exist
  state?: string; // of a turn: `loading` or `off`
}

export interface Message {
  message: string;
}

export type Nothing = Record<string, unknown>;

/* A difference between two definitions. */
export interface Change {
  member: string;
  before?: unknown;
  after?: unknown;
  lines?: string[]; // a unified diff, in place of `before` and `after`
}

/* Cores and bytes. */
export interface Amounts {
  cpus?: number;
  mem?: number;
  disk?: number;
  gpus?: number;
}

export interface Cause {
  key: string; // as in alerts, such as `host/host1`; not always unique
  severity: "critical" | "warning"; // `critical` if the cause or a consequence is an outage
  text: string; // what visitors get, why, and what to do
  command?: string; // shows more
  details: {
    key: string;
    text: string;
  }[]; // the consequences
  details_omitted?: number; // the consequences beyond the first 100
}

export interface Status {
  version: string;
  build?: string;
  leader?: Master;
  this: {
    id?: string;
    hostname?: string;
    ip?: string;
    port: number;
    leads: boolean;
    started?: string;
  }; // the master that has answered
  masters: Master[]; // the leader comes first
  registries: Registry[];
  agents: {
    active: number;
    inactive: number;
    away?: number;
    unreachable: number;
  };
  addresses?: FloatingAddress[];
  apps: number;
  instances: {
    running: number;
    wanted: number;
    surplus?: number; // the part of `running` that exceeds what each app wants
    unknown?: number;
  };
  tasks: number;
  deployments: number;
  problems: string[]; // a sentence for each thing that needs attention
  outages: number; // so many of the first `problems` are about apps that are down
  problem_apps: string[]; // the apps that `problems` names
  problems_complete: boolean; // `problems` includes those of jobs and services
  causes?: Cause[]; // the problems grouped by cause, worst first; since 0.5.0
  causes_omitted?: number; // the causes beyond the first 100
  notes?: string[]; // recent events, such as a primary that has moved
  advice?: string[];
  exemptFromRunTasks?: {
    apps: string[];
    jobs: string[];
  }; // the definitions that the rule `run_tasks` would refuse now
}

export interface Master {
  id?: string;
  hostname?: string;
  ip?: string;
  port: number;
  marathon_port: number; // 0 if it has none
  version?: string;
  build?: string;
  status?: "leading" | "standby" | "away";
  since?: string; // when the leader was elected, or when a master that is away left
}

export interface Registry {
  store: string;
  plugin: string;
  why?: string; // what it waits for
  details?: Record<string, unknown>; // depends on the plugin
}

export interface FloatingAddress {
  address: string;
  state: "held" | "none" | "several" | "unknown" | "removed";
  provider?: boolean;
  router_id?: number; // of VRRP
  holders: string[];
  gateways: {
    host: string;
    state: "unknown" | "elsewhere" | "unfit" | "starting" | "standby" | "holding" | "leaving";
    answers: boolean;
    source?: string;
    why?: string;
    awaits_provider?: boolean;
  }[];
}

export type AppStatus = "running" | "deploying" | "waiting" | "failing" | "unhealthy" | "finished" | "suspended";

/* What a deployment waits for. */
export interface Wait {
  why?: string; // for people; its words may change
  wait_kind?: "instances" | "launch" | "job" | "other";
  wait_app?: string; // the app that it waits for
}

/* An app or a pod. */
export interface AppRow extends Wait {
  id: string;
  status: AppStatus;
  symptom?: "out of memory" | "crashing" | "failing requests";
  status_now?: AppStatus; // the status without the symptom
  why_lead?: string; // the part of `why` about the deployment's step and other apps
  instances: number; // wanted
  holdsOnly?: boolean;
  running: number;
  healthy: number;
  unhealthy: number;
  staged: number;
  unknown?: number; // on hosts that are away
  outage?: "down" | "unknown"; // no instance is known to run
  cpus: number; // reserved by all instances
  mem: number;
  cpus_used?: number; // measured
  mem_used?: number;
  cpus_limit?: number; // the sum of the instances' CPU limits; missing if one has none
  mem_limit?: number; // the sum of their memory limits; missing if one has none, and for a pod
  labels: Record<string, string>;
  image?: string;
  cmd?: string; // or the `args`
  containers?: string[]; // only for a pod
  version: string;
  changed?: string;
  has_checks: boolean;
  deployments: string[];
}

export interface AppList {
  apps: AppRow[];
  groups?: string[]; // without `since`
  version?: string; // with `since`: the value for the next request
  complete?: boolean; // `apps` is the whole list
  gone?: string[]; // the ids of deleted apps
}

export interface AppPage extends AppRow {
  outage_why?: string;
  version_number: number;
  may_change?: boolean; // missing without a sign-in
  definition: AppOrPod;
  compose_summary?: Record<string, string[]>; // only from a Compose file: its settings as lines for people, by title
  images?: VersionImage[];
  fields?: {
    name: string;
    has_plugin: boolean;
    owns_instances: boolean;
    text?: string;
  }[]; // the members that plugins own
  warnings: string[]; // about members that do not take effect
  tasks: TaskRow[]; // one page of them
  task_count: number;
  waiting: string[]; // sentences about all that the app waits for
  volumes?: Volume[]; // here the state `kept` means that the app was scaled down
  failures: Failure[]; // the last 10, newest first
  release_failure?: ReleaseFailure; // until the app's next change
  deployment?: Deployment;
}

export type AppOrPod = Definition;

export interface Failure {
  task: string;
  host?: string;
  agent?: string;
  state: string;
  message?: string;
  at?: string;
  outdated?: boolean; // the task had an earlier configuration
}

export interface Action {
  action: "start" | "stop" | "scale" | "restart" | "change";
  app: string;
}

/* A paused deployment has failed. */
export type Phase = "rolling" | "canaries" | "watching" | "awaiting_promotion" | "paused";

export interface Deployment extends Wait {
  id: string;
  version?: string;
  step: number; // from 1; 0 before the first
  steps: {
    actions: Action[];
  }[];
  phase: Phase;
  undoes?: string; // the deployment that it rolls back
  author?: string;
  canaries: boolean;
}

export interface Outcome extends Wait {
  id: string;
  result: "running" | "succeeded" | "failed" | "cancelled";
  phase?: Phase; // until its end. A paused deployment has failed
  author?: string;
  undoes?: string; // the deployment that it rolls back, automatically or after a cancel
  canaries?: boolean; // `wait_app` has some
  serves?: boolean; // only watches and the ends of old instances are left
  crashing?: boolean; // a fix may replace it
  warnings: string[]; // at its end: about images without a current digest
  versions?: Record<string, number>; // at its end: the number of each current version that it has made, by app
  traffic: Traffic[]; // of its versions that are current and have not failed
  failure?: ReleaseFailure;
}

export interface ReleaseFailure {
  app: string;
  version: string;
  number: number; // of the version that has failed
  reason: string;
  at?: string;
  task?: string;
  host?: string;
  output?: string; // the last 20 lines, or 2,000 bytes, of stdout and then of stderr, for those who may read the sandbox
  awaits_output?: boolean; // the agent has not sent it yet
  rolled_back: boolean;
  rollback?: string; // the id of the rollback
  automatic?: boolean; // no user has asked for the rollback
}

export interface RequestCounts {
  requests: number;
  bad: number;
  slow: number;
}

/* How a release has answered requests. */
export interface Traffic {
  app: string;
  verdict: "too_little" | "no_worse" | "worse";
  text: string;
  new: RequestCounts;
  old: RequestCounts;
}

export interface VersionImage {
  image: string;
  container?: string; // of a pod
  digest?: string;
  pending: boolean; // the digest is not known yet
  warning?: string;
}

export interface Version {
  number: number; // only an import of older versions changes it
  version: string; // its time
  author?: string; // the user or token. Missing without a sign-in, and for an automatic rollback
  release?: "running" | "succeeded" | "failed" | "cancelled";
  known_good?: boolean; // it has run well, so a rollback may choose it
  failure?: ReleaseFailure;
  traffic?: Traffic; // how its release has answered requests
  changes?: Change[]; // against the version before. A tag that has moved is the member `digest`, or `digest.CONTAINER`. Otherwise empty for a restart
  images?: VersionImage[]; // if the version remembers digests
  restores?: number; // the earlier good version that has the same configuration, apart from the members in `kept`
  kept?: string[]; // what the rollback has kept
  warnings?: string[]; // a sentence for each protection that the rollback has lost
  definition?: AppOrPod; // only with `?version=`
  way_back?: WayBack; // only with `?version=`: what a rollback to it would deploy
}

export interface WayBack {
  definition: AppOrPod;
  changes: Change[]; // against the current version
  kept: string[];
  warnings: string[];
}

export interface VersionList {
  versions: Version[]; // newest first
  rollback?: number; // the number of the last version that ran well
}

export interface EndedDeployment {
  id: string;
  version: string; // when it began
  ended: string;
  result: "succeeded" | "failed" | "cancelled";
  why?: string;
  undoes?: string; // the deployment that it has rolled back
  automatic?: boolean; // no user has asked for that
  actions: Action[]; // on at most 20 apps
  app_count: number;
}

export interface Happening {
  at: string;
  kind: string;
  text: string;
  bad?: boolean; // something went wrong
  app?: string;
  task?: string;
}

export interface History {
  since: string; // the leader knows nothing of the time before
  deployments: EndedDeployment[];
  events: Happening[];
}

export interface TaskRow {
  id: string;
  name: string; // the short name
  app?: string;
  job?: string;
  container?: string; // of a pod
  canary?: boolean;
  node?: string;
  host?: string;
  ip?: string;
  framework?: string;
  state: string; // a state of Mesos in lower case, such as `running`, or `unknown` while its host is away
  last_state?: string;
  healthy?: boolean;
  role?: "unknown" | "standby" | "holder";
  awaits_turn?: boolean;
  staged?: string;
  started?: string;
  ended?: string;
  version?: string;
  cpus: number;
  mem: number;
  ports: number[];
  named_ports?: Record<string, number>;
  why?: string;
  why_kind?: "wait" | "activity" | "check" | "end";
}

export interface TaskList {
  tasks: TaskRow[];
  count: number; // of all pages
}

export interface TaskPage extends TaskRow {
  may_change?: boolean;
  checks?: CheckResult[];
  image?: string;
  cmd?: string;
  statuses?: {
    state: string;
    at?: string;
    message?: string;
    reason?: string;
    healthy?: boolean;
  }[];
  warnings?: string[];
  limits?: Amounts;
}

export interface CheckResult {
  purpose: string; // `health`, `readiness` or `general`
  protocol: string; // `http`, `https`, `tcp` or `command`
  path?: string;
  command?: string;
  port?: number;
  good?: boolean; // missing until there is a result
  failures?: number;
  first_success?: string;
  last_success?: string;
  last_failure?: string;
  left_out?: boolean; // nobody runs the check
  why?: string;
}

export interface Node {
  id: string;
  hostname: string;
  ip?: string;
  port: number;
  status: "active" | "away" | "unwell" | "draining" | "drained" | "deactivated" | "unreachable";
  why?: string;
  connected?: boolean; // it is away, but its link is open
  deactivated?: boolean;
  drained_since?: string;
  drain_deadline?: string;
  planned_stop?: boolean; // its host has begun to shut down
  unreachable_since?: string;
  silent_since?: string;
  address_wait?: string; // its floating addresses have not moved yet
  attributes: Record<string, string>;
  total: Amounts;
  reserved: Amounts;
  offered: Amounts;
  used?: Amounts; // measured
  ports: number[][]; // the first and the last port of each range
  mem_available?: number; // measured: the bytes that tasks can still allocate on the host
  disks?: {
    mount: string;
    purpose: string;
    used: number;
    size: number;
    used_inodes: number;
    inodes: number;
  }[]; // measured
  tasks: number;
  version?: string;
  build?: string;
  registered?: string;
}

export interface NodeList {
  nodes: Node[];
  unreachable: Node[]; // up to 1,000
  unreachable_count: number;
  clones?: {
    id: string;
    hostname: string;
    ip: string;
    original: string;
  }[]; // hosts that are refused, because they have the agent id of the host `original`
}

export interface NodePage extends Node {
  task_list: TaskRow[];
}

export interface Boot {
  boot_id: string;
  allowed: boolean; // the agent has `--allow_reboot`
}

export interface Framework {
  id: string;
  name?: string;
  status: "active" | "away" | "ended";
  former?: boolean; // the app scheduler had it before its registry was lost
  user?: string;
  role?: string;
  roles: string[];
  hostname?: string;
  principal?: string;
  webui_url?: string;
  reserved: Amounts;
  offered: Amounts;
  tasks: number; // that have not ended
  registered?: string;
  reregistered?: string;
  ended?: string;
}

export interface FrameworkList {
  frameworks: Framework[];
}

export interface FrameworkPage extends Framework {
  task_list: TaskRow[];
  task_count: number; // with the ended tasks
}

export interface Role {
  name: string;
  weight: number;
  frameworks: string[];
  reserved: Amounts; // held by its tasks and executors
  offered: Amounts;
  kept: Amounts; // reserved for it on agents
  guarantee?: Amounts;
  limit?: Record<string, number>; // a resource that is missing has no limit
}

export interface RoleList {
  roles: Role[];
}

export interface Volume {
  id: string;
  state: "used" | "waiting" | "creating" | "idle" | "restoring" | "releasing" | "held" | "dropped" | "kept" | "unknown" | "other";
  hostAway?: boolean;
  app?: string;
  instance?: string;
  path: string;
  name?: string; // its key or relative path in the Compose file, if that differs from `path`
  size: number;
  node: string;
  host: string;
  task?: string;
  from?: string;
  keptSeconds?: number; // how long the data would outlive its app; missing while the agent is away
  notKept?: string; // why that is 0
  used?: number; // the measured bytes on disk; missing if unknown
  keptAt?: string;
  keptUntil?: string;
  role?: string;
  inUse?: boolean;
}

export interface VolumeList {
  volumes: Volume[];
  awayHosts: string[]; // their kept volumes are not known
}

export interface Orphan {
  id: string;
  kind: "task" | "volumes";
  app?: string;
  node: string;
  host: string;
  state?: string;
  staged?: string;
  volumes: {
    id: string;
    path: string;
    size: number;
  }[];
  why: string;
}

export interface MoveEnd {
  host: string;
  load_before: number;
  load_after: number;
}

export interface QuotaAmounts {
  cpus: number; // CPU cores
  mem: number; // Memory in MB
  disk: number; // Disk space in MB
}

export interface GroupQuotas {
  quotas: {
    group: string; // The group's ID
    limits: QuotaAmounts; // The quota. 0 means no limit
    reserved: QuotaAmounts; // The reservations of the group's apps
  }[]; // The quotas of the groups that you may view
}

export interface Moves {
  moves: {
    app: string;
    task: string;
    from: MoveEnd;
    to: MoveEnd;
    state: "planned" | "moving" | "done" | "given_up";
    why?: string;
  }[];
  note?: string;
}

export interface Sample {
  at: string;
  cpus: number;
  mem: number;
  processes?: number;
}

export interface Usage {
  samples: Sample[];
  limits?: Amounts;
}

export interface HostUsage {
  samples?: Sample[];
  tasks: {
    id: string;
    at: string;
    cpus: number;
    mem: number;
    processes?: number;
  }[]; // the last sample of each
  total?: Amounts;
}

export interface FileEntry {
  name: string;
  type: "file" | "dir" | "link" | "other";
  size: number;
  modified?: string;
  mode: string; // octal
}

export interface FileList {
  path: string;
  entries: FileEntry[];
  count: number;
}

export interface ImageFacts {
  volumes: string[];
  exposed_ports: string[]; // such as `80/tcp`
  user: string;
  healthcheck: Record<string, unknown> | null; // Docker's object
  built: boolean; // the name is from a build of `muster apply` on that host
  platform?: string; // such as `linux/amd64`
  digests?: string[];
}

export interface Session {
  principal: string | null;
}

export interface Schedule {
  cron: string;
  timezone: string;
  enabled: boolean;
}

export type RunStatus = "STARTING" | "ACTIVE" | "SUCCESS" | "FAILED" | "MISSED";

export type WaitKind = "start" | "stop" | "schedule" | "other";

export interface BriefRun {
  status: RunStatus;
  createdAt?: string | null;
  finishedAt?: string | null;
  reason?: string | null;
  stoppedByUser?: boolean;
  unknown?: boolean; // its host is away
  waitsFor?: string | null;
  waitKind?: WaitKind;
}

export interface BriefJob {
  id: string;
  once?: boolean;
  schedule?: Schedule;
  dependencyCount?: number;
  nextAt?: string;
  waitsFor?: string;
  waitKind?: WaitKind;
  activeRun?: BriefRun;
  lastRun?: BriefRun;
}

export interface Attempt {
  id: string;
  agentId: string | null;
  host: string | null;
  state: string; // such as `TASK_RUNNING`
  launchedAt: string | null;
  startedAt: string | null;
  finishedAt: string | null;
  exitStatus: number | null;
  message: string | null;
}

export interface Run {
  id: string;
  jobId: string;
  frameworkId: string | null;
  status: RunStatus;
  cause: "hand" | "schedule" | "dependencies" | "release";
  dueAt: string | null;
  createdAt: string | null;
  finishedAt: string | null;
  missedCount: number;
  exitStatus: number | null;
  reason: string | null;
  detail?: string | null; // how its only task failed
  stoppedByUser: boolean;
  unknown?: boolean; // its host is away
  waitsFor: string | null;
  waitKind?: WaitKind;
  attempts: number;
  tasks: Attempt[];
  warnings?: string[]; // in the answer to its start
}

export interface Job {
  id: string;
  definition: JobDefinition;
  compose_summary?: Record<string, string[]>; // only from a Compose file: its settings as lines for people, by title
  version: string | null;
  once: boolean;
  next: string[]; // times with the zone's offset: one in the list, otherwise five
  notes: string[];
  waitsFor: string | null;
  waitKind?: WaitKind;
  activeRuns: Run[];
  lastRun: Run | null;
  successCount: number;
  failureCount: number;
  missedCount: number;
  lastSuccessAt: string | null;
  lastFailureAt: string | null;
}

export interface JobPage extends Job {
  warnings: string[]; // about members that have no effect
  mayChange: boolean;
}

export interface JobList {
  jobs: Job[];
}

export interface BriefJobList {
  jobs: BriefJob[];
}

export interface RunList {
  runs: Run[];
}

export interface AppliedJobs {
  changed: boolean;
  token: string;
  warnings: {
    id: string;
    message: string;
  }[];
  jobs: {
    id: string;
    action: "none" | "create" | "update" | "delete" | "unlisted" | "missing";
    version: string; // before the change
    activeRuns: number;
    index?: number; // in the body
    changes?: Change[];
    next?: string[];
    notes?: string[];
  }[];
}

export interface GroupedJob {
  group: string;
  job: JobDefinition;
}

export interface AppliedApp {
  id: string;
  kind: "app" | "pod";
  action: "none" | "create" | "update" | "redeploy" | "delete" | "unlisted"; // `redeploy`: only instances of another version are replaced, or failed jobs run again
  instances: number;
  onlyDefaults?: boolean; // the update only adds `quickFailover` or `keepSpread`, or records who owns a backup or domain
  manualSettings?: string[]; // the settings that were added outside the Compose file, and stay: `backup`, or `domain` with a host and path
  droppedSettings?: string[]; // such settings that `force` or `prune` removes
  hasVolumes?: boolean;
  version?: string; // the stored one
  runsAgain?: boolean; // it has `rerun` and has ended
  deployment?: string; // the one that runs
  release?: "failed" | "paused" | "cancelled";
  before?: string[]; // the jobs of `release.before`
  runsJobs?: boolean;
  changes?: Change[];
  replaces?: {
    id: string;
    host: string | null;
  }[]; // the instances that restart
  misfit?: string; // why its instances would find no room
  misfitKind?: "secrets_dir" | "other";
  unstoredSecrets?: string[];
}

export interface Applied {
  changed: boolean;
  token: string; // the state that it was compared with
  knowsJobs: boolean;
  hazards?: {
    kind: "anonymousVolume" | "unmountedVolume" | "secondInstance" | "secondService";
    app: string;
    path: string; // in the container
    message: string;
    needsForce: boolean; // the leader refuses the change without force=true
  }[]; // the ways in which the change can lose or damage data
  version?: string;
  deploymentId?: string;
  apps: AppliedApp[];
  groups: {
    id: string;
    action: "create" | "enforceRole" | "freeRole";
  }[];
}

export interface Secret {
  name: string;
  version: string;
  set: string;
  key: string; // the id of the key that has sealed it
  versions: number; // how many values are kept
  apps: string[];
  jobs: string[];
  outdated: string[]; // those of `apps` with an older value
}

export interface SecretList {
  key?: string; // the id of the leader's key
  secrets: Secret[];
  problems: string[];
}

export interface SecretChange {
  name: string;
  version?: string;
  changed: boolean; // the value is new
  staged?: string; // the version of a staged value
  apps: string[]; // their instances are replaced
  deploymentId?: string;
}

export interface ServiceAddress {
  kind: "inner" | "public" | "route";
  port: string;
  protocol: "http" | "tcp" | "udp";
  served: boolean; // a connected host serves it
  gateway?: string;
  url?: string;
  text: string;
}

export interface ServiceInstance {
  task: string;
  agent: string;
  host: string;
  endpoints: {
    port: string;
    address: string;
  }[];
  state: "up" | "down" | "leaving" | "unknown";
  why?: string; // why it gets no traffic
}

/* With `view=problems`, a service has only `id` and `problems`. */
export interface Service {
  id: string;
  problems: {
    text: string;
    host?: string;
  }[];
  kind?: "app" | "pod" | "vip" | "orphans";
  name?: string; // in DNS
  addresses?: ServiceAddress[];
  aliases?: string[];
  private?: boolean;
  closed?: boolean;
  reachable_from?: string[];
  instances?: ServiceInstance[];
  up?: number; // how many instances get traffic
  instance_count?: number;
}

export interface ServiceHost {
  agent: string;
  host: string;
  names: boolean;
  gateway: boolean;
  connected: boolean;
  up_to_date: boolean;
  kept_ports?: {
    port: number;
    for?: string;
    flag?: string; // moves the port
  }[];
  problems: string[];
}

export interface ServiceList {
  services: Service[];
  hosts: ServiceHost[]; // that route traffic
  host_count: number;
  gateway_count: number;
}

export interface HostsBehind {
  behind: string[];
}

export interface NetworkHost {
  id: string;
  hostname: string;
  endpoint: string | null; // of its tunnel
  address: string | null;
  blocks: string[]; // of addresses
  mtu: number;
  tunnel: "kernel" | "wireguard-go" | null;
  tasks: number;
  obstacle: string | null; // why no task can join the network there
  engine_obstacle: string | null; // why none of Docker's can
}

export interface Network {
  enabled: boolean;
  range: string;
  isolate_groups: boolean;
  is_in_use: boolean;
  hosts: NetworkHost[];
  is_ready: boolean; // every connected agent can run tasks of the network
  is_pending: boolean; // only the reports of new agents are missing
  problems: string[];
  advice: string[];
}

export interface NetworkAdvice {
  advice: string[];
}

export interface NetworkPair {
  from: string;
  to: string;
  state: "good" | "no_handshake" | "no_answer" | "too_narrow" | "lossy" | "silent_task" | "unknown";
  round_trip_ms: number;
  loss_percent?: number; // of the last 62 pings, which take about 30 seconds
  mtu: number;
  text: string | null; // the remedy
}

export interface NetworkVerdict {
  allowed: boolean; // from `outside`: a gateway or a host port leads there
  access: "all_ports" | "known_ports" | "none"; // `none` from `outside`
  rule: "own_group" | "other_segment" | "no_way_out" | "listed" | "not_listed" | "open" | "shared_network" | "host" | "outside" | "no_network";
  known_ports: string[]; // such as `5432/tcp`
  text: string;
}

/* Traefik's own members, by name. */
export interface TraefikSections {
  routers?: Record<string, Record<string, unknown>>;
  services?: Record<string, Record<string, unknown>>;
  middlewares?: Record<string, Record<string, unknown>>;
}

export interface Receiver {
  name: string;
  kind: string;
  apps: string;
  waiting: number; // the number of alerts
  sent?: string; // by this leader
  problem?: string;
  answer?: string; // of the server
}

export interface Alert {
  state: "pending" | "firing" | "resolved" | "event";
  key: string;
  text: string;
  command: string; // shows more
  app?: string;
  since?: string;
  until?: string;
  affected_apps?: number;
}

export interface Mute {
  app: string;
  until?: string;
}

export interface AlertList {
  receivers: Receiver[];
  alerts: Alert[]; // those that are `pending` or `firing`
  mutes: {
    app: string;
    until: string;
  }[];
}

export interface Approval {
  app: string;
  setting: string;
  gives?: string; // what the setting allows
  by: string;
  time: string;
  exists: boolean; // the service exists
  needed: boolean; // it has the setting
}

export interface ApprovalList {
  approvals: Approval[];
}

export interface ApprovalWish {
  app: string;
  setting: string; // such as `cap_add=NET_ADMIN`
  dryRun?: boolean;
}

export interface SavedBackup {
  id: string;
  time: string;
  bytes?: number;
}

export interface BackupResult {
  ok: boolean;
  time: string;
  reason?: string;
  pauseMs?: number;
  pruning?: string; // why nothing was pruned
  backup?: string;
  host?: string;
  checked?: boolean; // `verify.cmd` ran
}

/* An instance of an app with `backup`. */
export interface SavedInstance {
  app: string;
  instance: string;
  number?: number;
  host?: string;
  lost?: boolean;
  idle?: boolean; // the app was scaled down, so no instance writes to these volumes
  standby?: boolean; // the row repeats the backups of another instance, because they follow a role
  to: string; // the target
  targetExists: boolean;
  repository?: string;
  path?: string; // what the method `command` saves
  backups: SavedBackup[]; // newest first
  lacks?: {
    path: string;
    message: string;
  }[]; // the mounts that no backup holds
  shrunk?: string; // a sentence, while the last backup is nearly empty
  next?: string;
  overdue: boolean;
  last?: BackupResult; // the last attempt
  trial?: BackupResult; // the last trial
}

export interface BackupOperation {
  id: string;
  kind: "backup" | "verify" | "restore" | "move";
  app: string;
  instance?: string;
  from?: string; // a host
  to?: string; // a host
  of?: string;
  state: string; // the last one is `done` or `failed`
  note?: string; // what it does
  began: string;
  ended?: string;
  reason?: string;
  backup?: string;
  bytes?: number;
  pauseMs?: number;
  down?: boolean; // the instance has its new data and has not started with it, or a borrower of moved volumes has not
  cluster?: string; // after a backup, whether the target has the cluster's state too: `saving`, `saved` or `failed`
}

export interface BackupList {
  instances: SavedInstance[];
  former: {
    app: string;
    to: string;
    repository?: string;
    backups: SavedBackup[];
  }[]; // the backups of instances that are gone
  operations: BackupOperation[];
}

export interface BackupOrder {
  kind: "backup" | "verify" | "restore" | "move";
  app: string;
  instance?: string; // its id, or that of a volume. Default: the only one, or else all for a backup or a trial, and the lost ones for a restore
  backup?: string; // an id, or `latest` (default)
  node?: string; // the host that gets the data. By default, the leader chooses
  force?: boolean; // go on although a borrower's other volumes are on another host, or a restore leaves a path of the host behind
  acceptSize?: boolean; // take the size of this backup as right
  of?: string; // restore the backup of this other app
  emptyRest?: boolean; // restore without the present data that the backup does not cover
}

/* A deployer gets only `name` and `apps`. */
export interface BackupTarget {
  name: string;
  apps: string[]; // the apps that name it
  url?: string;
  hostKey?: string;
  saved?: string; // when it last got the cluster's state
  saving?: boolean; // now or soon
  problem?: string;
}

export interface BackupTargetList {
  targets: BackupTarget[];
}

export interface Certificate {
  name: string;
  state: "checking" | "ordering" | "valid" | "renewing" | "failing" | "expired" | "impossible" | "unused";
  alarming: boolean;
  apps: string[];
  gateways: {
    host: string;
    port: number;
    answers: boolean;
    serves: boolean;
    problem?: string;
  }[];
  source?: string;
  version?: string;
  expires?: string;
  next_try?: string;
  reason?: string;
  detail?: string; // only for administrators
}

export interface CertificateList {
  enabled: boolean;
  email?: string;
  directory?: string;
  zones?: Record<string, string>; // the provider of each
  console?: string;
  certificates: Certificate[];
}

export interface TimelineEntry {
  at: string;
  kind: string;
  text: string;
  bad: boolean;
  app?: string;
  user?: string;
  host?: string;
  task?: string;
  state?: string;
  version?: string;
  number?: number;
}

export interface Timeline {
  entries: TimelineEntry[]; // newest first
  next?: string; // pass it as `before` to get more
}

export interface Release {
  at_ms: number;
  app: string;
  number?: number;
  user?: string;
  failed: boolean;
}

/* `null` means that nothing was measured. */
export type Series = (number | null)[];

export interface Stats {
  from_ms: number; // the beginning of the first point
  step_ms: number; // the length of each point. There are at most 720
  series: {
    requests: Series;
    errors: Series;
    slow: Series;
    cpus: Series;
    mem: Series;
  }; // requests per second, cores and MiB. A host has the sum of its tasks. `null` means that nothing was measured
  totals: {
    requests: number;
    errors: number;
    slow: number;
  };
  releases: Release[]; // the last 200 that have ended. A host has those of all apps
}

export interface HostCredential {
  hostname: string;
  credential: string; // such as `own`, `shared`, `master` or `revoked`
  master: boolean;
  node?: string;
  id?: string;
  why?: string;
}

/* What the CLI needs to reuse an image, in at most 8 KiB. Only callers who may change the app see it. */
export interface ImageBuild {
  inputs: Record<string, number>; // the time of the build in milliseconds, by the digest of its inputs
  tag?: string; // the name that the builder gave the image
  platform: string;
  facts: Record<string, unknown>; // the image's volumes, ports, health check and user
  bases?: Record<string, string>; // the content hashes of base images that come from no registry, by image id
}

export interface Image {
  name: string; // for definitions
  repository: string;
  digest: string;
  image_id: string;
  build?: ImageBuild;
  size: number;
  pushed: string;
  copies: number; // how many masters answer and have all its blobs
  masters: number; // how many masters there are
  state: "uploading" | "stored" | "complete" | "missing"; // an `uploading` push waits for a majority, some masters lack a `stored` image, and no master that answers has one of the blobs of a `missing` one
  used_by: string[]; // the apps, pods and jobs that name it, also in stored versions
  runs: boolean; // false if only stored versions do, and no deployment can go back to them
}

export interface LogLine {
  task: string;
  host: string;
  stream: "stdout" | "stderr";
  offset: number;
  text: string; // NUL and bytes that are not UTF-8 become `?`
  match: boolean; // false for context
  new_group: boolean; // grep's `--`
  cut: boolean;
  before_ms: number; // the latest time at which it can have been written
}

export interface LogSearch {
  lines: LogLine[]; // oldest first
  searched: number; // the number of tasks
  cut: boolean; // older lines match too
  gaps: {
    kind: "failed" | "gone" | "halved";
    host: string;
    reason: string;
    task?: string;
    stream?: string;
  }[]; // up to 100
  gap_count: number;
  complete: boolean; // no gap is `failed`
  restricted: boolean; // the reader may not search forgotten tasks
}

export interface LogPlaces {
  tasks: {
    id: string;
    host: string;
    agent_id: string;
    framework_id: string;
  }[];
}

export interface Seat {
  id: number;
  host: string;
  address: string;
  port: number;
  is_leader: boolean;
  answers: boolean;
  version?: string;
  build?: string;
  state: "voting" | "spare" | "joining" | "leaving" | "away"; // `voting` in ZooKeeper and in all logs; `away` if the master or its ZooKeeper does not work
  may_stop: boolean; // ZooKeeper and the logs keep their quorums without it
}

export interface MasterView {
  managed: boolean; // `muster init --start` has made the cluster
  voters: number; // the voting seats
  quorum: number; // how many of them a change needs
  may_fail: number; // how many more masters may fail now
  settled: boolean; // no master is away, joining or leaving
  waiting_for: string | null; // a sentence, unless it is settled
  masters: Seat[];
}

export type UserRole = "viewer" | "deployer" | "operator" | "admin";

/* Lists have commas. */
export interface Rights {
  role: UserRole;
  apps?: string;
  hosts?: string;
  ports?: string;
}

export interface Me {
  principal: string;
  may_manage_users: boolean;
  may_make_tokens: boolean;
  used?: string; // when a pipeline's token was last used
  may_change_password?: boolean; // true for a user, and for the `admin` of `muster init`
  role?: UserRole;
  apps?: string;
  hosts?: string;
  ports?: string;
  id?: string;
  name?: string;
  maker?: string;
  created?: string;
  expires?: string;
}

/* A user or a token. */
export interface Account extends Rights {
  id: string;
  name: string;
  created?: string;
  state: "invited" | "active" | "expiring" | "expired" | "revoked" | "suspended";
  maker?: string; // of a token
  expires?: string;
  used?: string;
}

export interface UserList {
  users: Account[];
}

export interface TokenList {
  suspended: boolean;
  tokens: Account[];
}

export interface UserChange {
  user: Account;
  link?: string; // an invitation; it follows the page's address
  notes: string[]; // sentences to show
}

export interface NewToken {
  token: Account;
  secret: string; // no other answer has it
  notes: string[]; // sentences to show
}

export interface UserName {
  name: string;
}

export interface UserWish extends Rights {
  name: string;
}

export interface TokenWish extends Rights {
  name: string;
  seconds?: number; // 90 days by default
}

export interface ReleaseOrigin {
  repository?: string; // HOST/PATH
  files?: string[]; // the Compose files and environment files
  variables?: string[]; // the names of the variables that were set
}

export interface ReleaseRequest {
  definitions?: Record<string, unknown>[]; // apps, pods and groups, as for `/muster/apply`
  jobs?: Record<string, unknown>[]; // as for `/muster/jobs`
  secrets?: Record<string, string | {
    base64: string;
  } | {
    parts: (string | {
      secret: string; // the name of a secret that the sender may use
    })[]; // texts and stored secrets, which the leader joins
  }>; // up to 1,000 values by name. Each is a string, `{"base64": STRING}`, or `{"parts": ["text", {"secret": NAME}]}`, which the leader joins from stored secrets that you may use
  jobGroups?: string[]; // further groups whose other jobs `prune` deletes
  keep?: string[]; // the paths of apps and jobs that are neither pruned nor listed
  again?: string[]; // apps and jobs that run again
  digests?: Record<string, string>; // as for `/muster/apply`
  commit?: string; // the git commit
  origins?: Record<string, ReleaseOrigin>; // by the ids of apps and jobs
}

export interface ReleasePlan {
  changed: boolean;
  release?: string; // the id for `/muster/releases/{id}`; missing in a dry run, and if nothing has changed
  deploymentId?: string;
  token: string; // for `expect`
  changedSecrets: string[];
  appPlan: Record<string, unknown>; // the response of `/muster/apply`
  jobPlan?: Record<string, unknown>; // the response to a dry run of `/muster/jobs`
  origins?: Record<string, ReleaseOrigin>; // in a dry run: those that are recorded, also for `keep`
}

export interface ReleaseRecord {
  id: string;
  phase: "changing" | "deploying" | "pruning" | "reverting" | "done";
  result: "running" | "succeeded" | "failed" | "rolledBack" | "refused" | "replaced";
  why?: string; // what it waits for, apart from its deployment
  reason?: string; // why it was refused
  problem?: string; // why it could not prune or revert everything
}

/* What a release has done to one thing, or what an action would do. */
export interface Step {
  kind: string;
  id: string;
  action: string;
  changes?: Change[];
  folders?: {
    id: string;
    labels: Record<string, string>;
    borrows: {
      app: string;
      volume: string;
    }[];
  };
}

export interface ProjectRelease {
  number: number;
  at: string;
  kind: "apply" | "edit" | "restart" | "rollback" | "change"; // `change` if it is not known
  author?: string;
  commit?: string;
  restores?: number;
  deploymentId?: string;
  outcome: "unknown" | "running" | "paused" | "succeeded" | "failed" | "cancelled" | "interrupted";
  reason?: string;
  rolledBack: boolean;
  ahead?: string[]; // the services that have kept this failed release, because their new image may have changed their data
  secrets?: string[]; // the secrets whose values it has replaced
  origin?: ReleaseOrigin;
  changes?: Step[]; // the newest 60 whose definitions are kept have `changes` as in a diff
}

export interface ProjectRow {
  id: string;
  state: ProjectState;
  compose: boolean;
  services: number;
  active: number;
  preview?: ProjectPreview; // only for a project that expires
  jobs: number;
  release?: ProjectRelease; // the newest
}

export interface ProjectPreview {
  expiresAt: string; // when the leader removes the project and its data
  keep?: string[]; // the `--preview-keep` of the last deploy
  problem?: string; // why it is not removed although it has expired
}

/* `running` only says that it is started. */
export type ProjectState = "running" | "stopped" | "down" | "removing";

export interface ProjectList {
  projects: ProjectRow[];
}

export interface ProjectApp {
  id: string;
  instances: number;
  running: number;
  holder: boolean;
  stopped: boolean;
  applied: boolean; // it comes from a file
  digest?: string; // of its image
  pulled?: string; // the digest that the next `up` deploys
  edited?: string[]; // the edited fields that the next `apply` resets
  manual?: string[]; // the settings that were added outside the Compose file, and that `apply` keeps: `backup`, or `domain` with a host and path
}

export interface ProjectPage {
  id: string;
  state: ProjectState; // `running` only says that it is started
  compose: boolean;
  services: number;
  active: number;
  release?: ProjectRelease; // the newest
  preview?: ProjectPreview; // only for a project that expires
  mayChange: boolean;
  why?: string; // what it waits for
  problem?: string; // its last action is incomplete
  apps: ProjectApp[];
  jobs: {
    id: string;
    paused: boolean;
  }[];
  volumes: {
    id: string;
    app: string;
    path: string;
    host?: string;
  }[];
  secrets: {
    name: string;
    applied: boolean;
  }[];
  images: string[];
  releases?: ProjectRelease[]; // newest first
  rollback?: number; // the default target
}

export interface ProjectOrder {
  action: "stop" | "start" | "restart" | "down" | "remove" | "delete" | "rollback";
  services?: string[]; // such as `/shop/web`; not for `delete` and `rollback`
  volumes?: string[]; // the `path` of each volume that `remove` may delete; by default none
  release?: number; // the number to go back to
  expect?: number; // the number that the newest release must have
  keepImages?: boolean; // a restart does not resolve the tags again
  dryRun?: boolean;
  allow?: ("cancel-deployments" | "data-loss" | "shared-data" | "empty-volumes" | "subprojects")[]; // skip only these guards, where force skips all
  force?: boolean;
}

export interface ProjectPlan {
  changed: boolean;
  deploymentId?: string;
  version?: string;
  restores?: number;
  newest?: number;
  steps: Step[];
  kept: {
    kind: string;
    name: string;
    text: string;
  }[];
  warnings: string[];
}
