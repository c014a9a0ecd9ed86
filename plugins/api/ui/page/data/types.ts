/* The objects of Muster's own API (/muster/...). scripts/generate-from-api writes this file
 * from the plugins' openapi.json. */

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
    compose?: {
      project?: string;
      service?: string;
      directory?: string;
      onlyVolumes?: boolean;
      private?: boolean;
      stopsBeforeJobs?: boolean;
      restartsOnlyAsServer?: boolean;
      source?: Record<string, unknown>;
      derived?: boolean;
      ports?: {
        port: number;
        udp?: boolean;
      }[];
      mounts?: {
        target: string;
        kind?: "volume" | "anonymous" | "data" | "files" | "both" | "hostPath" | "pin" | "external" | "temporary";
        source?: string;
        volume?: string;
        sharing?: "single" | "shared" | "separate" | "anywhere";
        writers?: string[];
      }[];
    } | null;
    borrows?: {
      containerPath: string;
      app: string;
      volume: string;
    }[] | null;
    docker?: {
      image: string;
      pinnedImage?: string;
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

/* An error response. */
export interface Refusal {
  message: string; // What went wrong.
  candidates?: string[]; // Up to five tasks that have the given short name.
  deployments?: {
    id: string; // Deployment ID.
  }[]; // Deployments that block the request.
  details?: {
    path?: string; // Location of the error, such as `/definitions(0)/apps(1)/cpus`.
    otherPath?: string; // A second location involved in the error.
    unknownIn?: string; // For an unknown field: the kind of object that contains it, such as `apps`.
    errors: string[]; // Error messages.
    settings?: {
      setting: string; // The rejected setting.
      reason: string; // Why the setting was rejected.
    }[]; // Settings that you lack permission to use.
  }[]; // Validation errors.
  busy?: boolean; // The project is busy, so try again.
  missing?: boolean; // The project does not exist.
  state?: string; // For `/muster/turns`: `loading` or `off`.
}

export interface Message {
  message: string; // Human-readable result.
}

/* An empty object. */
export type Nothing = Record<string, unknown>;

/* A difference between two definitions. */
export interface Change {
  member: string; // Path of the field that differs.
  before?: unknown; // Old value.
  after?: unknown; // New value.
  lines?: string[]; // A unified diff, in place of `before` and `after`.
}

/* Amounts of resources. */
export interface Amounts {
  cpus?: number; // CPU cores.
  mem?: number; // Memory in bytes.
  disk?: number; // Disk space in bytes.
  gpus?: number; // Number of GPUs.
}

export interface Cause {
  key: string; // Alert key, such as `host/host1`. Not always unique.
  severity: "critical" | "warning"; // `critical` if the cause or a consequence is an outage, or if a failover would lose data.
  text: string; // The impact, its cause and the remedy.
  command?: string; // A command that shows details.
  details: {
    key: string; // Alert key of the problem.
    text: string; // Description of the problem.
  }[]; // Problems that result from this cause.
  details_omitted?: number; // Number of `details` omitted after the first 100.
}

export interface Status {
  version: string; // Muster version.
  build?: string; // Build identifier of the binary.
  leader?: Master; // The leading master.
  this: {
    id?: string; // Master ID.
    hostname?: string; // Host name.
    ip?: string; // IP address.
    port: number; // Port of the master.
    leads: boolean; // Whether this master is the leader.
    started?: string; // When this master started.
  }; // The master that served the request.
  masters: Master[]; // All masters, leader first.
  registries: Registry[]; // State stores.
  agents: {
    active: number; // Number of active agents.
    inactive: number; // Number of inactive or unresponsive agents.
    away?: number; // Number of disconnected or unresponsive agents.
    unreachable: number; // Number of agents marked unreachable.
  }; // Number of agents in each state.
  addresses?: FloatingAddress[]; // Floating IPs.
  apps: number; // Number of apps and pods.
  instances: {
    running: number; // Number of running instances.
    wanted: number; // Desired number of instances.
    surplus?: number; // The part of `running` that exceeds what each app wants.
    unknown?: number; // Number of instances on disconnected hosts.
  }; // Instance counts across all apps.
  tasks: number; // Number of active tasks.
  deployments: number; // Number of deployments in progress.
  problems: string[]; // Problems that need attention, one message each.
  outages: number; // Number of entries at the start of `problems` that are about apps that are down.
  problem_apps: string[]; // The apps that `problems` names.
  problems_complete: boolean; // `problems` includes those of jobs and services.
  causes?: Cause[]; // Problems grouped by cause, most severe first.
  causes_omitted?: number; // Number of causes omitted after the first 100.
  notes?: string[]; // Recent events, such as a primary that has moved.
  advice?: string[]; // Recommendations, one message each.
  exemptFromRunTasks?: {
    apps: string[]; // App IDs.
    jobs: string[]; // Job IDs.
  }; // Stored definitions that the `run_tasks` ACL would now reject.
}

export interface Master {
  id?: string; // Master ID.
  hostname?: string; // Host name.
  ip?: string; // IP address.
  port: number; // Port of the master.
  client_address?: string; // Name or IP address at which clients reach the master, if it has one.
  marathon_port: number; // Port of the Marathon API, or 0 if there is none.
  version?: string; // Muster version.
  build?: string; // Build identifier of the binary.
  status?: "leading" | "standby" | "away"; // State of the master. `away` means disconnected.
  since?: string; // When the leader was elected, or when an `away` master disconnected.
}

export interface Registry {
  store: string; // Name of the state store.
  plugin: string; // Plugin that implements the store.
  why?: string; // What the store is waiting for.
  details?: Record<string, unknown>; // Plugin-specific status.
}

export interface FloatingAddress {
  address: string; // The floating IP.
  state: "held" | "none" | "several" | "unknown" | "removed"; // Whether one gateway (`held`), `none` or `several` have the IP.
  provider?: boolean; // Whether the hosting provider moves the IP.
  router_id?: number; // VRRP router ID.
  holders: string[]; // Active gateways, which currently have the IP.
  gateways: {
    host: string; // Host name.
    state: "unknown" | "elsewhere" | "unfit" | "starting" | "standby" | "holding" | "leaving"; // The gateway's state for this IP. The active gateway is `holding`.
    answers: boolean; // Whether the gateway has reported recently.
    source?: string; // The gateway's own IP address for VRRP.
    why?: string; // Explanation of the state.
    awaits_provider?: boolean; // The gateway is waiting for the provider to move the IP.
  }[]; // Status of each gateway.
}

export type AppStatus = "running" | "deploying" | "waiting" | "failing" | "unhealthy" | "finished" | "suspended";

/* What a deployment waits for. */
export interface Wait {
  why?: string; // Human-readable explanation. Do not parse it.
  wait_kind?: "instances" | "launch" | "job" | "other"; // What the deployment is waiting for.
  wait_app?: string; // ID of the app that the deployment is waiting for.
}

/* An app or a pod. */
export interface AppRow extends Wait {
  id: string; // App or pod ID.
  status: AppStatus; // Overall status.
  symptom?: "out of memory" | "crashing" | "failing requests"; // A recurring problem that makes the app `failing`.
  status_now?: AppStatus; // The status without the symptom.
  why_lead?: string; // The part of `why` about the deployment's step and other apps.
  instances: number; // Desired number of instances.
  holdsOnly?: boolean; // The app only owns shared volumes, and runs no tasks.
  compose_name?: string; // Only in a Compose project: the service's name in the file. Empty with `holdsOnly`.
  retired?: boolean; // The app was a Compose service, and only keeps its volumes.
  worker?: boolean; // The app is a Compose service without a published port or a domain, and has never been seen listening or healthy.
  given_up?: number; // Number of instances that have failed and do not restart.
  running: number; // Number of running instances.
  healthy: number; // Number of instances that pass their health checks and are not `unhealthy`.
  unhealthy: number; // Number of instances that fail their health checks, or whose port refuses the gateway.
  staged: number; // Number of instances that are starting.
  unknown?: number; // Number of instances on disconnected hosts. The other counts exclude them.
  outage?: "down" | "unknown"; // Set if no instance is known to be running. `unknown` means that the agent may only be restarting.
  cpus: number; // CPU cores reserved by all instances.
  mem: number; // Memory reserved by all instances, in bytes.
  cpus_used?: number; // Measured CPU usage, in cores.
  mem_used?: number; // Measured memory usage, in bytes.
  cpus_limit?: number; // Total CPU limit in cores. Absent if an instance has no limit.
  mem_limit?: number; // Total memory limit in bytes. Absent for pods, and if an instance has no limit.
  labels: Record<string, string>; // The app's labels.
  image?: string; // Image name.
  cmd?: string; // The app's `cmd` or `args`.
  containers?: string[]; // Container names of a pod.
  version: string; // Version of the definition.
  changed?: string; // When the definition last changed.
  has_checks: boolean; // Whether the app has health checks.
  deployments: string[]; // IDs of deployments in progress.
}

export interface AppList {
  apps: AppRow[]; // Apps and pods.
  groups?: string[]; // Group IDs. Absent with `since`.
  version?: string; // With `since`: the value for the next request.
  complete?: boolean; // `apps` is the whole list.
  gone?: string[]; // The IDs of deleted apps.
}

export interface AppPage extends AppRow {
  outage_why?: string; // Explanation of `outage`.
  needs_docker?: string; // The setting that keeps the app off native hosts. Only if the cluster has such a host.
  version_number: number; // Number of the current version.
  may_change?: boolean; // Whether you may change the app. Absent without authentication.
  definition: AppOrPod; // The current definition.
  compose_summary?: Record<string, string[]>; // For a Compose service: its settings as lines of text, keyed by heading.
  images?: VersionImage[]; // Images and their pinned digests.
  fields?: {
    name: string; // Field name.
    has_plugin: boolean; // Whether the leader has the plugin.
    owns_instances: boolean; // Whether the plugin controls the number of instances.
    text?: string; // Status message from the plugin.
  }[]; // Definition fields that plugins provide.
  warnings: string[]; // Warnings about fields that have no effect.
  tasks: TaskRow[]; // One page of the app's tasks.
  task_count: number; // Total number of tasks.
  waiting: string[]; // What the app is waiting for, one message each.
  volumes?: Volume[]; // The app's volumes. Here, `kept` means that the app was scaled down.
  failures: Failure[]; // The last 10 task failures, newest first.
  release_failure?: ReleaseFailure; // Why the last release failed. Present until the app's next change.
  deployment?: Deployment; // The deployment in progress.
}

export type AppOrPod = Definition;

export interface Failure {
  task: string; // Task ID.
  host?: string; // Host name.
  agent?: string; // Agent ID.
  state: string; // Final state of the task.
  message?: string; // Failure message.
  at?: string; // When the task failed.
  outdated?: boolean; // The task had an earlier configuration.
}

export interface Action {
  action: "start" | "stop" | "scale" | "restart" | "change"; // What the deployment does to the app.
  app: string; // App ID.
}

/* A paused deployment has failed. */
export type Phase = "rolling" | "canaries" | "watching" | "awaiting_promotion" | "paused";

export interface Deployment extends Wait {
  id: string; // Deployment ID.
  version?: string; // When the deployment started.
  step: number; // Current step, counted from 1. 0 before the first step.
  steps: {
    actions: Action[]; // Actions of this step.
  }[]; // The steps, in order.
  phase: Phase; // Current phase of an unfinished deployment. A `paused` deployment has failed.
  undoes?: string; // ID of the deployment that this one rolls back.
  author?: string; // User or token that made the change.
  canaries: boolean; // Whether the app in `wait_app` has canaries.
}

export interface Outcome extends Wait {
  id: string; // Deployment ID.
  result: "running" | "succeeded" | "failed" | "cancelled"; // Result of the deployment.
  phase?: Phase; // Current phase of an unfinished deployment. A `paused` deployment has failed.
  author?: string; // User or token that made the change.
  undoes?: string; // ID of the deployment that this one rolls back.
  canaries?: boolean; // Whether the app in `wait_app` has canaries.
  serves?: boolean; // The new version is serving. Only the watch period and stopping old instances remain.
  crashing?: boolean; // New instances are crashing, so a fix may replace this deployment.
  stall?: "unready" | "migration" | "job"; // With `unready`, a change of `stalled_app` replaces this deployment. With `migration` or `job`, such a change waits.
  stalled_app?: string; // ID of the service that `stall` describes.
  readiness?: {
    app: string; // App ID.
    ready: boolean; // False if the service was crashing, unhealthy or not listening.
    closed_port?: number; // A port that was open in the previous version.
  }[]; // Services that the deployment has accepted despite a problem.
  warnings: string[]; // Once finished: warnings about images without a current digest.
  versions?: Record<string, number>; // Once finished: the number of each version that it created and that is still current, by app ID.
  traffic: Traffic[]; // Request statistics of its versions that are current and have not failed.
  failure?: ReleaseFailure; // Why the deployment failed.
}

export interface ReleaseFailure {
  app: string; // App ID.
  version: string; // Timestamp of the failed version.
  number: number; // Number of the failed version.
  reason: string; // Why the release failed.
  at?: string; // When the release failed.
  task?: string; // Task ID.
  host?: string; // Host name.
  output?: string; // The last 20 lines or 2,000 bytes of stdout, then of stderr. Requires permission to read the sandbox.
  awaits_output?: boolean; // The agent has not sent the logs yet.
  rolled_back: boolean; // Whether the release was rolled back.
  rollback?: string; // Deployment ID of the rollback.
  automatic?: boolean; // Whether Muster started the rollback automatically.
}

export interface RequestCounts {
  requests: number; // Number of HTTP requests.
  bad: number; // Number of failed requests.
  slow: number; // Number of requests slower than `release.traffic.slowMs`.
}

/* A comparison of the HTTP requests to new and old instances. */
export interface Traffic {
  app: string; // App ID.
  verdict: "too_little" | "no_worse" | "worse"; // How the new instances compare. `too_little` means too few requests to tell.
  text: string; // Human-readable summary.
  new: RequestCounts; // Requests to the new instances.
  old: RequestCounts; // Requests to the old instances.
}

export interface VersionImage {
  image: string; // Image name.
  container?: string; // Container name, in a pod.
  digest?: string; // Digest, as `sha256:HEX`.
  pending: boolean; // The digest is not known yet.
  warning?: string; // Why the image has no current digest.
}

export interface Version {
  number: number; // Version number. It changes only if older versions are imported.
  version: string; // Timestamp that identifies the version.
  author?: string; // User or token that made the change. Absent without authentication, and for automatic rollbacks.
  release?: "running" | "succeeded" | "failed" | "cancelled"; // Result of the version's release.
  known_good?: boolean; // The version ran successfully, so a rollback may choose it.
  failure?: ReleaseFailure; // Why the release failed.
  traffic?: Traffic; // Request statistics of the release.
  changes?: Change[]; // Differences from the previous version. Empty for a restart. A moved image tag appears as the field `digest` or `digest.CONTAINER`.
  images?: VersionImage[]; // Images and their digests, if the version pins digests.
  restores?: number; // The earlier good version that has the same configuration, apart from the fields in `kept`.
  kept?: string[]; // Fields whose values the rollback did not revert.
  warnings?: string[]; // Protections that the rollback removed, one message each.
  definition?: AppOrPod; // The definition. Only with `?version=`.
  summary?: string; // Only with `?version=`, for a Compose service: `changes` in one line, in Compose keys and without values.
  way_back?: WayBack; // Only with `?version=`: what a rollback to it would deploy.
}

export interface WayBack {
  definition: AppOrPod; // The definition that a rollback would deploy.
  changes: Change[]; // Differences from the current version.
  kept: string[]; // Fields that would keep their current values.
  warnings: string[]; // Protections that the rollback would remove.
}

export interface VersionList {
  versions: Version[]; // Versions, newest first.
  rollback?: number; // Number of the last known good version.
}

export interface EndedDeployment {
  id: string; // Deployment ID.
  version: string; // When the deployment started.
  ended: string; // When the deployment finished.
  result: "succeeded" | "failed" | "cancelled"; // Result of the deployment.
  why?: string; // Explanation of the result.
  undoes?: string; // ID of the deployment that this one rolls back.
  automatic?: boolean; // Whether Muster started the rollback automatically.
  actions: Action[]; // Actions on up to 20 apps.
  app_count: number; // Total number of affected apps.
}

export interface Happening {
  at: string; // When the event occurred.
  kind: string; // Type of the event.
  text: string; // Description of the event.
  bad?: boolean; // Whether the event is a failure.
  app?: string; // App ID.
  task?: string; // Task ID.
}

export interface History {
  since: string; // Start of the period that the lists cover.
  deployments: EndedDeployment[]; // Up to 100 finished deployments, newest first.
  events: Happening[]; // Up to 1,000 events, newest first.
}

export interface TaskRow {
  id: string; // Task ID.
  name: string; // The short name.
  app?: string; // App ID.
  job?: string; // Job ID.
  container?: string; // Container name, in a pod.
  canary?: boolean; // Whether the task is a canary.
  node?: string; // Agent ID.
  host?: string; // Host name.
  ip?: string; // IP address.
  framework?: string; // Framework ID.
  state: string; // Mesos task state in lower case, such as `running`. `unknown` while the host is disconnected.
  last_state?: string; // Last reported state, if `state` is `unknown`.
  healthy?: boolean; // Health check result, or false if a port refuses the gateway. Absent if there is no result, or while the task is opening its ports.
  role?: "unknown" | "standby" | "holder"; // Role check result. `holder` is the primary.
  instance_number?: number; // Stable number of an instance with persistent volumes, as in its name `1.db`.
  awaits_turn?: boolean; // The task must leave its host, but stopping it now would put the primary role at risk.
  staged?: string; // When the task was launched.
  started?: string; // When the task started running.
  ended?: string; // When the task exited.
  exit_code?: number; // Exit code, or 128 plus the number of the signal that killed the task. Absent if the task left none.
  version?: string; // App version that the task runs.
  cpus: number; // Reserved CPU cores.
  mem: number; // Reserved memory in bytes.
  ports: number[]; // Host ports.
  named_ports?: Record<string, number>; // Port numbers by name.
  why?: string; // What the task is waiting for, why it is unhealthy, or why it exited.
  why_kind?: "wait" | "activity" | "check" | "end"; // Category of `why`.
}

export interface TaskList {
  tasks: TaskRow[]; // One page of tasks.
  count: number; // Total number of tasks.
}

export interface TaskPage extends TaskRow {
  may_change?: boolean; // `false` if you lack permission to change the app.
  checks?: CheckResult[]; // Latest result of each check.
  image?: string; // Image name.
  cmd?: string; // The task's command.
  statuses?: {
    state: string; // Task state.
    at?: string; // Time of the update.
    message?: string; // Status message.
    reason?: string; // Mesos reason code.
    healthy?: boolean; // Health reported in the update.
  }[]; // Status updates.
  warnings?: string[]; // Warnings about the task's settings.
  limits?: Amounts; // The task's resource limits.
}

export interface CheckResult {
  purpose: string; // `health`, `readiness` or `general`.
  protocol: string; // `http`, `https`, `tcp` or `command`.
  path?: string; // Path of an HTTP check.
  command?: string; // Command of a command check.
  port?: number; // Port that is checked.
  good?: boolean; // Whether the check passes. Absent until the first result.
  failures?: number; // Number of consecutive failures.
  first_success?: string; // When the check first passed.
  last_success?: string; // When the check last passed.
  last_failure?: string; // When the check last failed.
  left_out?: boolean; // The check is not being run.
  why?: string; // Why the check failed or is not being run.
}

export interface Node {
  id: string; // Agent ID.
  hostname: string; // Host name.
  ip?: string; // IP address.
  port: number; // Port of the agent.
  status: "active" | "away" | "unwell" | "draining" | "drained" | "deactivated" | "unreachable"; // Status of the agent.
  why?: string; // Explanation of the status.
  connected?: boolean; // The agent is `away`, but its connection is still open.
  deactivated?: boolean; // Whether an operator has deactivated the agent.
  drained_since?: string; // When draining started.
  drain_deadline?: string; // When the drain kills the remaining tasks.
  planned_stop?: boolean; // The host is shutting down.
  unreachable_since?: string; // When the agent was marked unreachable.
  silent_since?: string; // When the agent stopped responding.
  address_wait?: string; // Set while a drain waits for floating IPs to move.
  runtimes?: string[]; // The agent's `--containerizers`.
  docker_tasks?: "engine" | "native" | "fallback" | "none"; // How the host runs tasks of the type `DOCKER`: in an engine (also while that is down), natively, natively only if no host with an engine can take the task, or not at all.
  lacks_abilities?: string[]; // The abilities that the containerizer for the type `DOCKER` lacks, such as `tmpfs`. No task that needs one is placed on the host.
  attributes: Record<string, string>; // Agent attributes, for constraints.
  total: Amounts; // Total resources for tasks.
  reserved: Amounts; // Resources allocated to tasks.
  offered: Amounts; // Resources in outstanding offers.
  used?: Amounts; // Measured resource usage.
  ports: number[][]; // The first and the last port of each range.
  mem_available?: number; // Measured: the bytes that tasks can still allocate on the host.
  disks?: {
    mount: string; // Mount point.
    purpose: string; // What Muster stores there.
    used: number; // Used space in bytes.
    size: number; // Total space in bytes.
    used_inodes: number; // Number of used inodes.
    inodes: number; // Total number of inodes.
  }[]; // Measured usage of the file systems that Muster uses.
  tasks: number; // Number of active tasks.
  version?: string; // Muster version.
  build?: string; // Build identifier of the binary.
  registered?: string; // When the agent registered.
}

export interface NodeList {
  nodes: Node[]; // Registered agents.
  unreachable: Node[]; // Up to 1,000 unreachable agents.
  unreachable_count: number; // Total number of unreachable agents.
  clones?: {
    id: string; // The duplicate agent ID.
    hostname: string; // Host name.
    ip: string; // IP address.
    original: string; // The host that owns the ID.
  }[]; // Hosts that were rejected because they use another host's agent ID.
}

export interface NodePage extends Node {
  task_list: TaskRow[]; // One page of tasks.
}

export interface RuntimeSwitch {
  obstacles: {
    name: string; // ID of the app or job, or of another framework's task.
    kind: "setting" | "anonymous_volume"; // A setting that needs Docker, or an anonymous volume with data, which ends with its container.
    what: string; // The setting, or the volume's path.
  }[]; // Findings about the apps and tasks on the host.
  images: {
    name: string; // ID of the app or job.
    app: string; // The `app` for that request. For a job, it is the ID as a path.
    image: string; // Image name, with its pinned digest.
  }[]; // Images that the new runtime needs. `POST /muster/image-facts` tells whether the host can pull them.
}

/* A host of version 0.6.0 reports only `name` and `version`. */
export interface LoadedPlugin {
  name: string; // Kind and name, such as `election_zk`.
  version: string; // Version of the plugin.
  summary?: string; // Purpose of the plugin.
  abi?: string; // ABI version that the plugin was built for, such as `0.14`.
  flag?: string; // Flag that chose the plugin, such as `--api`.
  default?: boolean; // The plugin is a default of that flag, and was not named.
  needs?: string[]; // Interfaces that the plugin needs in this process.
}

export interface OwnPlugins {
  plugins: LoadedPlugin[]; // Loaded plugins.
}

export interface MasterPlugins {
  masters: {
    hostname?: string; // Host name.
    port: number; // Mesos port.
    plugins?: LoadedPlugin[]; // Missing if the master is away or has not responded yet.
  }[]; // All masters. The leader comes first.
}

export interface Boot {
  boot_id: string; // Kernel boot ID, which changes with each reboot.
  allowed: boolean; // The agent has `--allow_reboot`.
}

export interface Framework {
  id: string; // Framework ID.
  name?: string; // Framework name.
  status: "active" | "away" | "ended"; // Connection status. `away` means disconnected.
  former?: boolean; // The app scheduler used this framework before its state store was lost.
  user?: string; // Default Unix user of its tasks.
  role?: string; // Role of the framework.
  roles: string[]; // All roles of the framework.
  hostname?: string; // Host name.
  principal?: string; // Principal of the framework.
  webui_url?: string; // URL of the framework's own web UI.
  reserved: Amounts; // Resources allocated to the framework.
  offered: Amounts; // Resources in outstanding offers.
  tasks: number; // Number of active tasks.
  registered?: string; // When the framework first registered.
  reregistered?: string; // When the framework last reregistered.
  ended?: string; // When the framework was removed.
}

export interface FrameworkList {
  frameworks: Framework[]; // The frameworks.
}

export interface FrameworkPage extends Framework {
  task_list: TaskRow[]; // One page of tasks.
  task_count: number; // Total number of tasks, including finished ones.
}

export interface Role {
  name: string; // Role name.
  weight: number; // Weight for fair sharing.
  frameworks: string[]; // Frameworks in this role.
  reserved: Amounts; // Resources allocated to the role's tasks and executors.
  offered: Amounts; // Resources in outstanding offers.
  kept: Amounts; // Resources reserved for the role on agents.
  guarantee?: Amounts; // Quota guarantee.
  limit?: Record<string, number>; // Quota limit. Resources that are not listed are unlimited.
}

export interface RoleList {
  roles: Role[]; // The roles.
}

export interface Volume {
  id: string; // Volume ID.
  state: "used" | "waiting" | "creating" | "idle" | "restoring" | "releasing" | "held" | "dropped" | "kept" | "unknown" | "other"; // State of the volume.
  hostAway?: boolean; // Whether the volume's host is disconnected.
  app?: string; // App ID.
  instance?: string; // Instance ID.
  current?: boolean; // The volume is `idle` because its app is stopped. It has the data with which the app starts again.
  onlyVolumes?: boolean; // The app is no service, and only owns volumes.
  path: string; // The volume's `containerPath`.
  name?: string; // Its key or relative path in the Compose file, or the target of an anonymous volume, if that differs from `path`.
  kind?: "volume" | "anonymous" | "data" | "files" | "both" | "hostPath" | "pin" | "external" | "temporary"; // What the volume stands for in a Compose file, as in `compose.mounts` of a definition.
  size: number; // Reserved size in bytes.
  node: string; // Agent ID.
  host: string; // Host name.
  task?: string; // ID of the task that uses the volume.
  from?: string; // ID of the kept volume that is being restored.
  keptSeconds?: number; // How long the data would be kept after the app is deleted, in seconds. Absent while the agent is disconnected.
  notKept?: string; // Why `keptSeconds` is 0.
  used?: number; // The measured bytes on disk. Absent if unknown.
  keptAt?: string; // When the retention period started.
  keptUntil?: string; // When the kept data will be deleted.
  role?: string; // Mesos role, for a volume that belongs to no app.
  inUse?: boolean; // Whether a task uses the volume, for a volume that belongs to no app.
}

export interface VolumeList {
  volumes: Volume[]; // The volumes.
  awayHosts: string[]; // Disconnected hosts, whose kept volumes cannot be listed.
}

export interface Orphan {
  id: string; // Orphan ID.
  kind: "task" | "volumes"; // Whether the orphan is a task or a set of volumes.
  app?: string; // App ID.
  node: string; // Agent ID.
  host: string; // Host name.
  state?: string; // Task state.
  staged?: string; // When the task was launched.
  volumes: {
    id: string; // Volume ID.
    path: string; // The volume's `containerPath`.
    size: number; // Reserved size in bytes.
  }[]; // Orphaned volumes.
  why: string; // Human-readable explanation.
}

export interface MoveEnd {
  host: string; // Host name.
  load_before: number; // Load of the host before rebalancing, in percent.
  load_after: number; // Load of the host after all moves, in percent.
}

export interface QuotaAmounts {
  cpus: number; // CPU cores.
  mem: number; // Memory in MB.
  disk: number; // Disk space in MB.
}

export interface GroupQuotas {
  quotas: {
    group: string; // The group's ID.
    limits: QuotaAmounts; // The quota. 0 means no limit.
    reserved: QuotaAmounts; // The reservations of the group's apps.
  }[]; // The quotas of the groups that you may view.
}

export interface Moves {
  moves: {
    app: string; // App ID.
    task: string; // Task ID.
    from: MoveEnd; // Source host.
    to: MoveEnd; // Destination host.
    state: "planned" | "moving" | "done" | "given_up"; // Progress of the move.
    why?: string; // Explanation of the state.
  }[]; // Instances to move.
  note?: string; // Remark about the plan as a whole.
}

export interface Sample {
  at: string; // Time of the sample.
  cpus: number; // CPU usage in cores.
  mem: number; // Memory usage in bytes.
  processes?: number; // Number of processes.
}

export interface Usage {
  samples: Sample[]; // Usage over time.
  limits?: Amounts; // The task's resource limits.
}

export interface HostUsage {
  samples?: Sample[]; // Usage over time.
  tasks: {
    id: string; // Task ID.
    at: string; // Time of the sample.
    cpus: number; // CPU usage in cores.
    mem: number; // Memory usage in bytes.
    processes?: number; // Number of processes.
  }[]; // Latest sample of each task.
  total?: Amounts; // Total resources of the agent.
}

export interface FileEntry {
  name: string; // File name.
  type: "file" | "dir" | "link" | "other"; // File type.
  size: number; // Size in bytes.
  modified?: string; // Modification time.
  mode: string; // Permissions in octal.
}

export interface FileList {
  path: string; // Path of the directory.
  entries: FileEntry[]; // Up to 10,000 directory entries.
  count: number; // Total number of entries.
}

export interface ImageFacts {
  volumes: string[]; // Paths that the image declares with `VOLUME`.
  exposed_ports: string[]; // Exposed ports, such as `80/tcp`.
  user: string; // Default user of the image.
  healthcheck: Record<string, unknown> | null; // The image's `HEALTHCHECK`, in Docker's format.
  id?: string; // ID of the image in the host's Docker engine.
  built: boolean; // Whether `muster apply` built the image on that host.
  platform?: string; // Platform of the image, such as `linux/amd64`.
  digests?: string[]; // Repository digests of the image.
  native?: boolean; // Confirms the request's `native`.
}

export interface Session {
  principal: string | null; // The authenticated principal.
}

export interface Schedule {
  cron: string; // Cron expression.
  timezone: string; // Time zone of the cron expression.
  enabled: boolean; // Whether the schedule starts runs.
}

export type RunStatus = "STARTING" | "ACTIVE" | "SUCCESS" | "FAILED" | "MISSED";

export type WaitKind = "start" | "stop" | "schedule" | "other";

export interface BriefRun {
  status: RunStatus; // Status of the run.
  createdAt?: string | null; // When the run was created.
  finishedAt?: string | null; // When the run finished.
  reason?: string | null; // Why the run did not succeed.
  stoppedByUser?: boolean; // Whether a user stopped the run.
  unknown?: boolean; // The run's host is disconnected, so its real status is unknown.
  waitsFor?: string | null; // What the run is waiting for.
  waitKind?: WaitKind; // Category of `waitsFor`.
}

export interface BriefJob {
  id: string; // Job ID.
  composeName?: string; // Only in a Compose project: the service's name in the file.
  once?: boolean; // Whether this is a one-off job.
  internal?: boolean; // Muster has created this one-off job for its own work, such as the test of a backup. Users cannot start it.
  schedule?: Schedule; // The job's schedule.
  dependencyCount?: number; // Number of jobs that this job depends on.
  nextAt?: string; // Next scheduled start time.
  waitsFor?: string; // What the job is waiting for.
  waitKind?: WaitKind; // Category of `waitsFor`.
  activeRun?: BriefRun; // A run that is in progress.
  lastRun?: BriefRun; // The most recent finished run.
}

export interface Attempt {
  id: string; // Task ID.
  agentId: string | null; // Agent ID.
  host: string | null; // Host name.
  state: string; // Mesos task state, such as `TASK_RUNNING`.
  launchedAt: string | null; // When the task was launched.
  startedAt: string | null; // When the task started running.
  finishedAt: string | null; // When the task finished.
  exitStatus: number | null; // Exit code.
  message: string | null; // Status message of the task.
}

export interface Run {
  id: string; // Run ID.
  jobId: string; // Job ID.
  frameworkId: string | null; // Framework ID.
  status: RunStatus; // Status of the run.
  cause: "hand" | "schedule" | "dependencies" | "release"; // What started the run. `hand` is a manual start.
  dueAt: string | null; // Scheduled start time.
  createdAt: string | null; // When the run was created.
  finishedAt: string | null; // When the run finished.
  missedCount: number; // Number of missed start times that this entry represents.
  exitStatus: number | null; // Exit code of the last attempt.
  reason: string | null; // Why the run did not succeed.
  detail?: string | null; // Failure message, if the run had a single task.
  stoppedByUser: boolean; // Whether a user stopped the run.
  unknown?: boolean; // The run's host is disconnected, so its real status is unknown.
  waitsFor: string | null; // What the run is waiting for.
  waitKind?: WaitKind; // Category of `waitsFor`.
  attempts: number; // Number of attempts so far.
  tasks: Attempt[]; // The task of each attempt.
  warnings?: string[]; // Warnings about the run, included only in the response to the request that starts it.
}

export interface Job {
  id: string; // Job ID.
  definition: JobDefinition; // The job definition.
  compose_summary?: Record<string, string[]>; // For a Compose service: its settings as lines of text, keyed by heading.
  version: string | null; // When the definition was stored.
  once: boolean; // Whether this is a one-off job.
  internal?: boolean; // Muster has created this one-off job for its own work, such as the test of a backup. Users cannot start it.
  next: string[]; // Upcoming start times with their UTC offset. A list of jobs has only the next start time, and other responses have the next five.
  notes: string[]; // Remarks about the schedule.
  waitsFor: string | null; // What the job is waiting for.
  waitKind?: WaitKind; // Category of `waitsFor`.
  activeRuns: Run[]; // Runs in progress.
  lastRun: Run | null; // The most recent finished run.
  successCount: number; // Number of successful runs.
  failureCount: number; // Number of failed runs.
  missedCount: number; // Number of missed runs.
  lastSuccessAt: string | null; // When a run last succeeded.
  lastFailureAt: string | null; // When a run last failed.
}

export interface JobPage extends Job {
  warnings: string[]; // Warnings about fields that have no effect.
  mayChange: boolean; // Whether you have permission to make changes.
}

export interface JobList {
  jobs: Job[]; // The jobs, sorted by ID.
}

export interface BriefJobList {
  jobs: BriefJob[]; // The jobs, sorted by ID.
}

export interface RunList {
  runs: Run[]; // Active runs, followed by the most recent finished runs.
}

export interface AppliedJobs {
  changed: boolean; // Whether the request changes anything.
  token: string; // Identifies the state that the request was compared with. Used for `expect`.
  hazards?: {
    kind: "needsDocker"; // Type of the risk.
    job: string; // Job ID.
    message: string; // Explanation of the risk.
    needsForce: boolean; // A release with this job is refused without `allow=docker-only`. This route does not refuse it.
  }[]; // The changed jobs that no host could run.
  warnings: {
    id: string; // Job ID.
    message: string; // Text of the warning.
  }[]; // Warnings about the definitions.
  jobs: {
    id: string; // Job ID.
    action: "none" | "create" | "update" | "delete" | "unlisted" | "missing"; // What happens to the job. An `unlisted` job is stored but not in the request.
    version: string; // The job's version before the change.
    activeRuns: number; // Number of runs in progress.
    index?: number; // Position of the job in the request.
    changes?: Change[]; // Differences from the stored job. Only in a dry run.
    keys?: Change[]; // For a Compose service: `changes`, named by the keys of the Compose file.
    next?: string[]; // Upcoming start times, in a dry run that changes the schedule.
    notes?: string[]; // Remarks about the new schedule.
  }[]; // The result for each job.
}

export interface GroupedJob {
  group: string; // ID of the group that the job's ID is relative to.
  job: JobDefinition; // The job definition.
}

export interface AppliedApp {
  id: string; // App or pod ID.
  kind: "app" | "pod"; // Type of the definition.
  action: "none" | "create" | "update" | "redeploy" | "delete" | "unlisted" | "retire" | "unexpose"; // What happens to the app. `redeploy` only replaces outdated instances or reruns failed jobs. An `unlisted` app is stored but not in the request. The last two concern Compose services that the request lacks: `retire` stops one and keeps its volumes, and `unexpose` takes the public ports and domains of a stopped one.
  instances: number; // Desired number of instances.
  onlyDefaults?: boolean; // The update only adds `quickFailover` or `keepSpread`, or records the description of a service or who owns a backup or domain.
  manualSettings?: string[]; // The settings that were added outside the Compose file, and stay: `backup`, or `domain` with a host and path.
  droppedSettings?: string[]; // Manual settings that `force` or `prune` removes.
  hasVolumes?: boolean; // Whether the app has persistent volumes.
  volumesOnly?: boolean; // The app is no service, and only keeps volumes of a Compose project.
  retirable?: boolean; // With `prune`, the action of this unlisted app would be `retire`.
  version?: string; // The stored version.
  runsAgain?: boolean; // The app has `rerun` and has exited.
  deployment?: string; // ID of the deployment in progress.
  release?: "failed" | "paused" | "cancelled"; // State of the last release, if it did not succeed.
  before?: string[]; // The jobs of `release.before`.
  runsJobs?: boolean; // Whether the change runs the jobs in `before`.
  changes?: Change[]; // Differences from the stored definition.
  keys?: Change[]; // For a Compose service: `changes`, named by the keys of the Compose file.
  replaces?: {
    id: string; // ID of the instance.
    host: string | null; // Host name.
  }[]; // The instances that restart.
  misfit?: string; // Why no host could run the new instances.
  misfitKind?: "secrets_dir" | "other"; // Category of `misfit`.
  unstoredSecrets?: string[]; // Secrets that the app uses but that are not in the secret store.
}

export interface Applied {
  changed: boolean; // Whether the request changes anything.
  token: string; // Identifies the state that the request was compared with. Used for `expect`.
  knowsJobs: boolean; // Whether the leader supports `POST /muster/jobs`.
  hazards?: {
    kind: "anonymousVolume" | "unmountedVolume" | "secondInstance" | "secondService" | "needsDocker" | "splitData" | "replacedBindMount"; // Type of the risk.
    app: string; // App ID.
    path: string; // Affected path in the container.
    message: string; // Explanation of the risk.
    needsForce: boolean; // The leader refuses the change without force=true.
  }[]; // The ways in which the change can lose or damage data, or stop a service.
  version?: string; // Version that the change created.
  deploymentId?: string; // ID of the deployment, if one was started.
  apps: AppliedApp[]; // The result for each app and pod.
  groups: {
    id: string; // Group ID.
    action: "create" | "enforceRole" | "freeRole"; // Whether the group is created, or its `enforceRole` is turned on or off.
  }[]; // Groups that change.
}

export interface Secret {
  name: string; // Secret name.
  version: string; // Version of the current value.
  set: string; // When the value was set.
  key: string; // ID of the key that encrypts the value.
  versions: number; // Number of stored values.
  apps: string[]; // Apps that use the secret.
  jobs: string[]; // Jobs that use the secret.
  outdated: string[]; // Apps that still use an older value.
  kind?: "secret" | "variable" | "variable_copy" | "env_file" | "run_copy"; // `variable` is a project's stored variable. Muster keeps the last three kinds for itself: a variable's deployed value, the record of an imported file, and a value for one `compose run`.
  variable?: {
    project: string; // ID of the project.
    name: string; // Name of the variable.
    users: string[]; // Deployed apps and jobs that refer to the variable. App IDs begin with a slash.
  }; // Only for the kind `variable`.
  env_file?: {
    path: string; // The imported file, relative to the project's directory.
    stored: string[]; // Its variables that were stored.
    empty: string[]; // Its variables with an empty value.
    local: string[]; // Its variables that cannot be stored.
    omitted: string[]; // Its variables that an import of named variables left out.
    scoped: string[]; // Those of `stored` that only services with this `env_file` get. They are not used for interpolation.
    sources?: Record<string, string[]>; // For each of `stored` that was interpolated at the import: the variables that its value was made from.
  }; // Only for the kind `env_file`. Absent if the leader cannot decrypt the record.
}

export interface SecretList {
  key?: string; // The ID of the leader's key.
  secrets: Secret[]; // The secrets, without their values.
  problems: string[]; // Problems that need attention, one message each.
}

export interface SecretChange {
  name: string; // Secret name.
  version?: string; // Version of the current value.
  changed: boolean; // The value is new.
  staged?: string; // The version of a staged value.
  apps: string[]; // Apps whose instances are replaced.
  deploymentId?: string; // ID of the deployment, if one was started.
}

export interface ServiceAddress {
  kind: "inner" | "public" | "route"; // `inner` is a service name inside the cluster, `public` a gateway port, and `route` a domain.
  port: string; // The app's port that the address leads to.
  protocol: "http" | "tcp" | "udp"; // Protocol of the address.
  served: boolean; // Whether a connected host serves the address.
  gateway?: string; // Gateway host of a public port.
  url?: string; // The address as a URL.
  redirect_to?: string; // For a domain in `redirectFrom`: the domain that it redirects to.
  text: string; // The address for display.
}

export interface ServiceInstance {
  task: string; // Task ID.
  agent: string; // Agent ID.
  host: string; // Host name.
  endpoints: {
    port: string; // The app's port.
    address: string; // Address that traffic is sent to.
  }[]; // Where the instance listens.
  state: "up" | "down" | "leaving" | "unknown"; // Load balancing state.
  why?: string; // Why the instance gets no traffic, or refuses it.
}

/* With `view=problems`, a service has only `id` and `problems`. `view=domains` lists only the services that have a domain, without their instances. */
export interface Service {
  id: string; // App or pod ID. The ID of a VIP starts with `vip:`.
  problems: {
    text: string; // Description of the problem.
    host?: string; // Host that reported the problem.
  }[]; // Routing problems.
  kind?: "app" | "pod" | "vip" | "orphans"; // Type of the service. `orphans` is an app that is missing from the state store.
  name?: string; // DNS name.
  addresses?: ServiceAddress[]; // Addresses of the service.
  aliases?: string[]; // Additional DNS names.
  private?: boolean; // Whether the service is on the private network.
  closed?: boolean; // Whether other groups need `reachableFrom` or a shared network to connect.
  reachable_from?: string[]; // Groups and apps that may connect to all ports.
  instances?: ServiceInstance[]; // Instances of the service.
  up?: number; // How many instances get traffic, without those whose port refuses it.
  instance_count?: number; // Total number of instances.
}

export interface ServiceHost {
  agent: string; // Agent ID.
  host: string; // Host name.
  names: boolean; // Whether the host serves service names.
  gateway: boolean; // Whether the host is a gateway.
  connected: boolean; // Whether the host is connected to the leader.
  up_to_date: boolean; // Whether the host has the latest routing table.
  defends_sites?: boolean; // For a gateway: whether its version has maintenance mode, request limits and response headers.
  kept_ports?: {
    port: number; // Port number.
    for?: string; // What uses the port.
    flag?: string; // The flag that changes the port.
  }[]; // Ports that Muster itself uses on this gateway.
  problems: string[]; // Problems that need attention, one message each.
}

export interface ServiceList {
  services: Service[]; // The services.
  hosts: ServiceHost[]; // Hosts that route traffic.
  host_count: number; // Total number of hosts that route traffic.
  gateway_count: number; // Number of gateways.
}

export interface HostsBehind {
  behind: string[]; // Up to 20 routing hosts that are unreachable or have not confirmed the removal of an instance.
}

export interface WebPorts {
  web_ports: {
    port: number; // Port number.
    published: boolean; // Whether a running app publishes this port.
    app?: string; // That app's ID, if you may view it.
  }[]; // The ports that all gateways use for domains, as soon as an app has one.
  domain_apps: string[]; // The group's apps that have a domain.
  domain_app_count: number; // Number of apps in the cluster that have a domain.
}

export interface NetworkHost {
  id: string; // Agent ID.
  hostname: string; // Host name.
  endpoint: string | null; // WireGuard endpoint.
  address: string | null; // The host's IP address on the private network.
  blocks: string[]; // Address blocks assigned to the host.
  mtu: number; // MTU in bytes.
  tunnel: "kernel" | "wireguard-go" | null; // WireGuard implementation.
  tasks: number; // Number of the host's tasks on the network.
  obstacle: string | null; // Why tasks on this host cannot join the network.
  engine_obstacle: string | null; // Why Docker containers on this host cannot join the network.
  filters_ports: boolean; // Whether the host filters the unpublished ports of Compose projects in bridge mode.
}

export interface Network {
  enabled: boolean; // Whether the private network is enabled.
  range: string; // Address range, in CIDR notation.
  isolate_groups: boolean; // Whether the masters run with `--isolate_groups`.
  is_in_use: boolean; // Whether a host or an app has requested the private network.
  hosts: NetworkHost[]; // Network status of each host.
  is_ready: boolean; // Every connected agent can run tasks of the network.
  is_pending: boolean; // Reports of new agents are missing, and could make the network ready or give it its first host.
  problems: string[]; // Problems that need attention, one message each.
  advice: string[]; // Recommendations, one message each.
}

export interface NetworkAdvice {
  advice: string[]; // Recommendations, one message each.
}

export interface OpenProjects {
  open_projects: string[]; // IDs of the projects that your next deploy closes.
}

export interface ClosedProject {
  was_open: boolean; // Whether all older projects could reach it until this request.
  silent_host: string | null; // A host that has not reported its connections. The project then stays open.
  services: CalledService[]; // The services whose callers keep their access.
}

export interface CalledService {
  id: string; // App ID of the service.
  service: string; // Its name in the Compose file.
  callers: string[]; // IDs of apps and jobs, or `bridge` for containers outside the private network.
  reachable_from: string[]; // The `reachableFrom` that allows them.
}

export interface NetworkPair {
  from: string; // Source host.
  to: string; // Destination host.
  state: "good" | "no_handshake" | "no_answer" | "too_narrow" | "lossy" | "silent_task" | "unknown"; // Result of the test. `too_narrow` means that the path's MTU is too small.
  round_trip_ms: number; // Round-trip time in milliseconds.
  loss_percent?: number; // Packet loss in percent over the last 62 pings, or about 30 seconds.
  mtu: number; // MTU of the path in bytes.
  text: string | null; // How to fix the problem.
}

export interface NetworkVerdict {
  allowed: boolean; // Whether the connection is allowed. From `outside`: whether a gateway or host port leads to the destination.
  access: "all_ports" | "known_ports" | "none"; // Which ports the source may connect to. Always `none` from `outside`.
  rule: "own_group" | "other_segment" | "no_way_out" | "listed" | "not_listed" | "open" | "shared_network" | "host" | "outside" | "no_network"; // The policy rule that applies.
  known_ports: string[]; // The destination's declared ports, such as `5432/tcp`.
  text: string; // Human-readable explanation.
}

/* Part of Traefik's dynamic configuration. */
export interface TraefikSections {
  routers?: Record<string, Record<string, unknown>>; // Traefik routers by name.
  services?: Record<string, Record<string, unknown>>; // Traefik services by name.
  middlewares?: Record<string, Record<string, unknown>>; // Traefik middlewares by name.
}

export interface Receiver {
  name: string; // Receiver name.
  kind: string; // Receiver type, such as `slack`.
  apps: string; // Comma-separated apps and groups whose alerts it receives.
  waiting: number; // Number of alerts waiting to be sent.
  sent?: string; // When the current leader last delivered to this receiver.
  problem?: string; // Why the last delivery failed.
  answer?: string; // Details from the receiving server. Only for administrators.
}

export interface Alert {
  state: "pending" | "firing" | "resolved" | "event"; // State of the alert. An `event` is never resolved.
  key: string; // Identifies the problem. It is the same when the alert fires and resolves.
  text: string; // Description of the problem.
  command: string; // A command that shows details.
  app?: string; // App ID.
  since?: string; // When the problem started.
  until?: string; // When the problem was resolved.
  affected_apps?: number; // Number of apps whose problems this alert explains.
}

export interface Mute {
  app: string; // App ID.
  until?: string; // When the mute expires.
}

export interface AlertList {
  receivers: Receiver[]; // Alert receivers.
  alerts: Alert[]; // Pending and firing alerts.
  mutes: {
    app: string; // App ID.
    until: string; // When the mute expires.
  }[]; // Muted apps.
}

export interface Approval {
  app: string; // App ID.
  setting: string; // The privileged setting, such as `cap_add=NET_ADMIN`.
  gives?: string; // What the setting allows.
  by: string; // Who approved the setting.
  time: string; // When the setting was approved.
  exists: boolean; // The service exists.
  needed: boolean; // The service currently uses the setting.
}

export interface ApprovalList {
  approvals: Approval[]; // Approvals of the services that you may view.
}

export interface ApprovalWish {
  app: string; // App ID.
  setting: string; // The privileged setting, such as `cap_add=NET_ADMIN`.
  dryRun?: boolean; // Check the request and report the result without changing anything.
}

export interface SavedBackup {
  id: string; // Backup ID.
  time: string; // When the backup was made.
  bytes?: number; // Size in bytes.
}

export interface BackupResult {
  ok: boolean; // Whether the attempt succeeded.
  time: string; // Time of the attempt.
  reason?: string; // Why the attempt failed.
  pauseMs?: number; // How long the app was paused, in milliseconds.
  pruning?: string; // Why nothing was pruned.
  backup?: string; // Backup ID.
  host?: string; // Host name.
  checked?: boolean; // `verify.cmd` ran.
}

/* An instance of an app with `backup`. */
export interface SavedInstance {
  app: string; // App ID.
  instance: string; // Instance ID.
  number?: number; // Instance number.
  host?: string; // Host name.
  lost?: boolean; // Whether the instance's volumes are lost.
  idle?: boolean; // The app was scaled down, so no instance writes to these volumes.
  standby?: boolean; // With `followsRole`: the entry repeats the backups of another instance.
  to: string; // Backup target name.
  targetExists: boolean; // Whether the target is configured.
  repository?: string; // Repository in the target.
  path?: string; // What the method `command` saves.
  backups: SavedBackup[]; // Backups, newest first.
  volumes?: string[]; // The `containerPath` of each volume in the newest backup. Only for a Compose project, and absent if unknown.
  sources?: Record<string, string>; // The name in the Compose file, by `containerPath`, of each volume that the project had at the newest backup.
  names?: string[]; // The app's volumes, by their names in the Compose file.
  onlyVolumes?: boolean; // The app is no service, and only owns volumes.
  lacks?: {
    path: string; // Path of the mount.
    message: string; // Why the mount is not backed up.
  }[]; // Mounts that are not backed up.
  shrunk?: string; // A warning if the last backup is nearly empty.
  next?: string; // Time of the next scheduled backup.
  overdue: boolean; // Whether a scheduled backup is overdue.
  last?: BackupResult; // The last backup attempt.
  trial?: BackupResult; // The last test restore.
}

export interface BackupOperation {
  id: string; // Operation ID.
  kind: "backup" | "verify" | "restore" | "move" | "delete"; // Type of the operation. `verify` is a test restore, and `delete` deletes one backup.
  app: string; // App ID.
  instance?: string; // Instance ID.
  from?: string; // Source host.
  to?: string; // Destination host.
  names?: string[]; // The app's volumes, by their names in the Compose file.
  onlyVolumes?: boolean; // The app is no service, and only owns volumes.
  of?: string; // The other app whose backup is restored.
  state: string; // Current step. The final state is `done` or `failed`.
  note?: string; // Progress message.
  began: string; // When the operation started.
  ended?: string; // When the operation finished.
  reason?: string; // Why the operation failed.
  backup?: string; // Backup ID.
  bytes?: number; // Size of the data in bytes.
  pauseMs?: number; // How long the app was paused, in milliseconds.
  down?: boolean; // The data is in place, but the instance, or an app that shares the moved volumes, has not started.
  cluster?: string; // After a backup, whether the target has the cluster's state too: `saving`, `saved` or `failed`.
}

export interface BackupList {
  instances: SavedInstance[]; // Backup status of each instance.
  former: {
    app: string; // App ID.
    to: string; // Backup target name.
    repository?: string; // Repository in the target.
    backups: SavedBackup[]; // The instance's backups.
    sources?: Record<string, string>; // The name in the Compose file, by `containerPath`, of each volume that the project had at the newest backup.
    volumes?: string[]; // The `containerPath` of each volume in the newest backup. Only for a Compose project, and absent if unknown.
  }[]; // Backups of instances that no longer exist.
  operations: BackupOperation[]; // Current and recent operations.
}

export interface BackupOrder {
  kind: "backup" | "verify" | "restore" | "move" | "delete"; // Type of the operation. `verify` is a test restore, and `delete` deletes one backup.
  app: string; // App ID.
  instance?: string; // Instance or volume ID. If the app has several instances, the default is all of them for `backup` and `verify`, and the lost ones for `restore`.
  backup?: string; // Backup ID. The default is `latest`.
  node?: string; // The host that gets the data. By default, the leader chooses.
  force?: boolean; // Continue even if an app that shares the volumes has others on another host, or if a restore leaves a bind mount behind. With `delete`, also delete the newest backup, the last one that has passed a test restore, or the one from before the data shrank.
  acceptSize?: boolean; // Accept the size of this backup as correct.
  of?: string; // Restore the backup of this other app.
  parts?: Record<string, string>; // For each volume that the backup has under another name, its place there, as `VOLUME[/PATH]`. If the only key is `VOLUME/PATH`, only that path is replaced.
  dryRun?: boolean; // Check the request, and start no operation.
  emptyRest?: boolean; // Restore without the present data that the backup does not cover.
}

export interface BackupDownload {
  id: string; // Download ID.
  app: string; // App ID.
  path: string; // The path in the backup.
  host: string; // The host that has the files.
  state: "downloading" | "done" | "failed"; // State of the download.
  backup?: string; // Backup ID, when the download is done.
  reason?: string; // Why the download failed.
}

/* A deployer gets only `name` and `apps`. */
export interface BackupTarget {
  name: string; // Target name.
  apps: string[]; // Apps that back up to this target.
  url?: string; // Location of the target.
  hostKey?: string; // SSH host key of an SFTP target.
  saved?: string; // When the cluster's state was last saved to the target.
  saving?: boolean; // Whether saving the cluster's state is in progress or pending.
  problem?: string; // Why the last save failed.
}

export interface BackupTargetList {
  targets: BackupTarget[]; // The backup targets.
}

export interface Certificate {
  name: string; // Domain.
  state: "checking" | "ordering" | "valid" | "renewing" | "failing" | "expired" | "impossible" | "unused"; // State of the certificate.
  alarming: boolean; // Whether the problem in `reason` needs attention.
  apps: string[]; // Apps that use the domain.
  gateways: {
    host: string; // Host name.
    port: number; // HTTPS port.
    answers: boolean; // Whether the gateway responds to ACME challenges.
    serves: boolean; // Whether the gateway serves this certificate.
    problem?: string; // Error reported by the gateway.
  }[]; // Status on each gateway.
  source?: string; // Where the certificate came from.
  version?: string; // Identifies the current certificate.
  expires?: string; // When the certificate expires.
  next_try?: string; // When Muster next tries to order a certificate.
  reason?: string; // Why no certificate could be obtained.
  detail?: string; // Detailed error message. Only for administrators.
}

export interface CertificateList {
  enabled: boolean; // Whether Muster orders certificates automatically.
  email?: string; // Contact address of the ACME account.
  directory?: string; // ACME directory URL.
  zones?: Record<string, string>; // DNS provider of each zone.
  console?: string; // Domain of the web UI and API.
  certificates: Certificate[]; // The certificate of each domain.
}

export interface TimelineEntry {
  at: string; // When the event occurred.
  kind: string; // Type of the event.
  text: string; // Description of the event.
  bad: boolean; // Whether the event is a failure.
  app?: string; // App ID.
  user?: string; // User or token that caused the event.
  host?: string; // Host name.
  task?: string; // Task ID.
  state?: string; // Resulting state of the release, task or host.
  version?: string; // Timestamp of the app version.
  number?: number; // Number of the app version.
}

export interface Timeline {
  entries: TimelineEntry[]; // Events, newest first.
  next?: string; // Cursor for the next page. Pass it as `before`.
}

export interface Release {
  at_ms: number; // Time of the release, as Unix time in milliseconds.
  app: string; // App ID.
  number?: number; // Version number.
  user?: string; // User or token that made the release.
  failed: boolean; // Whether the release failed.
}

/* `null` means that nothing was measured. */
export type Series = (number | null)[];

export interface Stats {
  from_ms: number; // Start of the first data point, as Unix time in milliseconds.
  step_ms: number; // Interval between data points, in milliseconds.
  series: {
    requests: Series; // Requests per second.
    errors: Series; // Failed requests per second.
    slow: Series; // Slow requests per second.
    cpus: Series; // CPU usage in cores.
    mem: Series; // Memory usage in MiB.
  }; // Time series of up to 720 points. A host has the sum of its tasks. `null` means no measurement.
  totals: {
    requests: number; // Number of requests.
    errors: number; // Number of failed requests.
    slow: number; // Number of slow requests.
  }; // Totals for the period.
  releases: Release[]; // The last 200 finished releases. For a host, those of all apps.
}

export interface HostCredential {
  hostname: string; // Host name.
  credential: string; // Kind of credential, such as `own`, `shared`, `master` or `revoked`.
  master: boolean; // Whether the credential belongs to a master.
  node?: string; // Agent ID.
  id?: string; // Credential ID.
  why?: string; // Explanation of the host's credential status.
}

/* What the CLI needs to reuse an image, in at most 8 KiB. Only callers who may change the app see it. */
export interface ImageBuild {
  inputs: Record<string, number>; // The time of the build in milliseconds, by the digest of its inputs.
  tag?: string; // The name that the builder gave the image.
  platform: string; // Platform of the image, such as `linux/amd64`.
  facts: Record<string, unknown>; // The image's volumes, ports, health check and user.
  bases?: Record<string, string>; // The content hashes of base images that come from no registry, by image ID.
  registry_bases?: Record<string, string>; // The digests of the base images from registries, by name.
  local_bases?: Record<string, string>; // The digests or content hashes of the other base images, by name.
  pulled_bases?: Record<string, string>; // The digests that `compose pull` has found for `registry_bases`, for the next deploy.
}

export interface Image {
  name: string; // Image name to use in definitions.
  repository: string; // Image repository: the app ID without its leading slash.
  digest: string; // Digest, as `sha256:HEX`.
  image_id: string; // Docker image ID.
  build?: ImageBuild; // Build metadata that lets the CLI reuse the image.
  size: number; // Size in bytes.
  pushed: string; // When the image was pushed.
  copies: number; // Number of reachable masters that have all its blobs.
  masters: number; // Total number of masters.
  state: "uploading" | "stored" | "complete" | "missing"; // Replication state. `uploading`: not yet on a majority of masters. `stored`: not yet on all. `missing`: a blob is on no reachable master.
  used_by: string[]; // Apps, pods and jobs that use the image, including in stored versions.
  copy_of?: string; // For the copy of a private registry's image: its digest in that registry.
  runs: boolean; // `false` if only stored versions use the image, and no deployment can roll back to them.
}

export interface LogLine {
  task: string; // Task ID.
  host: string; // Host name.
  stream: "stdout" | "stderr"; // Log stream.
  offset: number; // Byte offset of the line in the stream.
  text: string; // The line. NUL and invalid UTF-8 are replaced with `?`.
  match: boolean; // `false` for a context line.
  new_group: boolean; // The line starts a new group, where grep would print `--`.
  cut: boolean; // Whether the line was truncated.
  before_ms: number; // Latest time at which the line can have been written, as Unix time in milliseconds.
}

export interface LogSearch {
  lines: LogLine[]; // Matching lines and context, oldest first.
  searched: number; // Number of tasks searched.
  cut: boolean; // The result was truncated, and older lines match too.
  gaps: {
    kind: "failed" | "gone" | "halved"; // `failed`: the search failed. `gone`: the logs were deleted. `halved`: older lines were discarded.
    host: string; // Host name.
    reason: string; // Explanation of the gap.
    task?: string; // Task ID.
    stream?: string; // Log stream.
  }[]; // Up to 100 logs that could not be searched completely.
  gap_count: number; // Total number of gaps.
  complete: boolean; // No gap is `failed`.
  restricted: boolean; // You lack permission to search tasks that the leader no longer lists.
}

export interface LogPlaces {
  tasks: {
    id: string; // Task ID.
    host: string; // Host name.
    agent_id: string; // Agent ID.
    framework_id: string; // Framework ID.
  }[]; // Matching sandboxes.
}

export interface Seat {
  id: number; // Number of the master.
  host: string; // Host name.
  address: string; // Address of the master.
  client_address?: string; // Name or IP address at which clients reach the master, if it has one.
  port: number; // Port of the master.
  is_leader: boolean; // Whether this master is the leader.
  answers: boolean; // Whether the master responds.
  version?: string; // Muster version.
  build?: string; // Build identifier of the binary.
  state: "voting" | "spare" | "joining" | "leaving" | "away"; // Membership state. A `voting` master votes in ZooKeeper and all replicated logs. `away` means that the master or its ZooKeeper is down.
  may_stop: boolean; // Whether ZooKeeper and the replicated logs keep their quorums without this master.
}

export interface MasterView {
  managed: boolean; // Whether the cluster was created by `muster init --start`.
  voters: number; // Number of voting masters.
  quorum: number; // Number of votes that a write needs.
  may_fail: number; // How many more masters may fail now.
  settled: boolean; // No master is away, joining or leaving.
  waiting_for: string | null; // What the cluster is waiting for, unless it is `settled`.
  masters: Seat[]; // The masters.
}

export type UserRole = "viewer" | "deployer" | "operator" | "admin";

/* Permissions of a user or token. */
export interface Rights {
  role: UserRole; // Access role.
  apps?: string; // Comma-separated apps and groups that the role applies to.
  hosts?: string; // Comma-separated domains that these apps may use, such as `*.example.org`.
  ports?: string; // Comma-separated public ports that these apps may use, such as `8000-8099`.
}

export interface Me {
  principal: string; // The authenticated principal.
  may_manage_users: boolean; // Whether you may manage users.
  may_make_tokens: boolean; // Whether you may create tokens.
  used?: string; // When a CI token was last used.
  may_change_password?: boolean; // True for a user, and for the `admin` of `muster init`.
  role?: UserRole; // Access role.
  apps?: string; // Comma-separated apps and groups that the role applies to.
  hosts?: string; // Comma-separated domains that these apps may use, such as `*.example.org`.
  ports?: string; // Comma-separated public ports that these apps may use, such as `8000-8099`.
  id?: string; // ID of the user or token.
  name?: string; // Name of the user or token.
  maker?: string; // Who created the token.
  created?: string; // Creation time.
  expires?: string; // Expiry time.
}

/* A user or a token. */
export interface Account extends Rights {
  id: string; // ID of the user or token.
  name: string; // Name of the user or token.
  created?: string; // Creation time.
  state: "invited" | "active" | "expiring" | "expired" | "revoked" | "suspended"; // State of the user or token.
  maker?: string; // Who created the token.
  expires?: string; // Expiry time.
  used?: string; // Time of last use.
}

export interface UserList {
  users: Account[]; // The users.
}

export interface TokenList {
  suspended: boolean; // Whether users and tokens are suspended.
  tokens: Account[]; // The tokens.
}

export interface UserChange {
  user: Account; // The user.
  link?: string; // Invitation link, relative to the URL of the web UI.
  notes: string[]; // Messages to show to the user.
}

export interface NewToken {
  token: Account; // The token's metadata.
  secret: string; // The bearer token. It is returned only once.
  notes: string[]; // Messages to show to the user.
}

export interface UserName {
  name: string; // User name.
}

export interface UserWish extends Rights {
  name: string; // User name.
}

export interface TokenWish extends Rights {
  name: string; // Token name.
  seconds?: number; // Lifetime in seconds. The default is 90 days.
}

export interface ReleaseOrigin {
  repository?: string; // Git repository, as `HOST/PATH`.
  files?: string[]; // The Compose files and environment files.
  variables?: string[]; // Names of the environment variables that were set.
}

export interface ReleaseRequest {
  definitions?: Record<string, unknown>[]; // Apps, pods and groups, as for `/muster/apply`.
  jobs?: Record<string, unknown>[]; // Job definitions, as for `/muster/jobs`.
  secrets?: Record<string, string | {
    base64: string; // The value, encoded in Base64.
  } | {
    parts: (string | {
      secret: string; // The name of a secret that the sender may use.
    })[]; // Texts and stored secrets, which the leader joins.
  }>; // Up to 1,000 values by name. Each is a string, `{"base64": STRING}`, or `{"parts": ["text", {"secret": NAME}]}`, which the leader joins from stored secrets that you may use.
  jobGroups?: string[]; // Further groups whose other jobs `prune` deletes.
  keep?: string[]; // The paths of apps and jobs that are neither pruned nor listed. `/shop/*/` stands for the subgroups of `/shop`.
  again?: string[]; // Apps and jobs that run again.
  digests?: Record<string, string | null>; // Image digests by service ID, as for `/muster/apply`.
  commit?: string; // The git commit.
  subject?: string; // The subject of that commit, up to 200 bytes. Send it only if a dry run has responded with `knowsSubject`.
  origins?: Record<string, ReleaseOrigin>; // Where each definition came from, by app or job ID.
}

export interface ReleasePlan {
  changed: boolean; // Whether the request changes anything.
  release?: string; // The ID for `/muster/releases/{id}`. Absent in a dry run, and if nothing has changed.
  deploymentId?: string; // ID of the deployment, if one was started.
  token: string; // Identifies the state that the request was compared with. Used for `expect`.
  knowsSubject?: boolean; // The leader accepts `subject`.
  changedSecrets: string[]; // Secrets whose values change.
  appPlan: Record<string, unknown>; // The response of `/muster/apply`.
  jobPlan?: Record<string, unknown>; // The response to a dry run of `/muster/jobs`.
  origins?: Record<string, ReleaseOrigin>; // In a dry run: the recorded origin of each definition, including those in `keep`.
}

export interface ReleaseFailureReport {
  unready?: string; // ID of a service that is not ready, or of a job that has failed.
}

export interface ReleaseRecord {
  id: string; // Release ID.
  phase: "changing" | "deploying" | "pruning" | "reverting" | "done"; // Current phase.
  result: "running" | "succeeded" | "failed" | "rolledBack" | "refused" | "replaced"; // Result of the release.
  unready?: string[]; // Present if the release has `failed` although its deployment has finished and stays. Lists the services that were not ready and the jobs that failed, and may be empty.
  why?: string; // What the release is waiting for, other than its deployment.
  reason?: string; // Why the release was rejected.
  problem?: string; // Why it could not prune or revert everything.
}

/* One change made by a release, or planned by an action. */
export interface Step {
  kind: string; // Type of the changed object.
  id: string; // ID of the changed object.
  action: string; // What happens to the object.
  version?: string; // In a release: the timestamp of the app version that it created.
  holder?: boolean; // The app is no service, and only owns shared volumes.
  name?: string; // For a volume: its key, path or target in the Compose file, or else its `containerPath`.
  bindMount?: string; // For a volume: the relative path in the Compose file whose files it holds.
  retired?: boolean; // In a release: the update has removed the service, and kept its volumes.
  changes?: Change[]; // Differences in its definition.
  service?: string; // Name of the service in the Compose file. Absent if the object is no service.
  summary?: string; // What happens to that service, in Compose keys and without values, such as `new image, environment.GREETING`.
  keys?: Change[]; // `changes` of that service, with Compose keys as `member`. A key without `before`, `after` and `lines` has changed in a way that has no short form.
  folders?: {
    id: string; // ID of the app or job.
    labels: Record<string, string>; // Labels that identify the version of the files.
    borrows: {
      app: string; // App ID.
      volume: string; // The volume's `containerPath` in that app.
    }[]; // Shared volumes that it mounts.
  }; // The bind-mounted files that the definition needs.
}

export interface ProjectRelease {
  number: number; // Release number.
  at: string; // When the release started.
  kind: "apply" | "edit" | "restart" | "rollback" | "variables" | "change"; // What caused the release. `change` if unknown.
  author?: string; // User or token that made the change.
  commit?: string; // Git commit of the release.
  subject?: string; // Subject of that commit.
  summary?: string; // What the release changed in a Compose project, in one line without values. Only together with `changes`.
  restores?: number; // Number of the release that a rollback restores.
  deploymentId?: string; // ID of the deployment, if one was started.
  outcome: "unknown" | "running" | "paused" | "succeeded" | "failed" | "cancelled" | "interrupted"; // Result of the release.
  reason?: string; // Why the release failed.
  rolledBack: boolean; // Whether the release was rolled back.
  unready?: string[]; // Present if the release has `failed` although its deployment has finished and stays. Lists the services that were not ready and the jobs that failed, and may be empty.
  ahead?: string[]; // The services that have kept this failed release, because their new image may have changed their data.
  secrets?: string[]; // The secrets whose values it has replaced.
  origin?: ReleaseOrigin; // Repository and files that the release came from.
  changes?: Step[]; // What the release changed. The newest 60 entries whose definitions are still stored include differences.
}

export interface ProjectRow {
  id: string; // Project ID.
  state: ProjectState; // State of the project. `running` means started, not necessarily healthy.
  compose: boolean; // Whether the project comes from a Compose file.
  services: number; // Number of services, including the retired ones.
  retired?: number; // Number of removed services that only keep their volumes.
  previewParent?: boolean; // Nobody has deployed this group. It exists because it contains previews, or did so.
  active: number; // Number of services with a running instance.
  preview?: ProjectPreview; // Expiry settings of a preview environment.
  maintenance?: ProjectMaintenance; // Present while the project is in maintenance mode.
  jobs: number; // Number of jobs.
  release?: ProjectRelease; // The latest release.
}

export interface ProjectMaintenance {
  since: string; // When the mode was turned on.
  retryAfterSeconds: number; // Value of `Retry-After`.
  allowFrom: string[]; // Addresses and networks that still get through.
}

export interface ProjectPreview {
  expiresAt: string; // When the leader removes the project and its data.
  keep?: string[]; // The `--preview-keep` of the last deploy.
  problem?: string; // Why it is not removed although it has expired.
}

/* `running` only says that it is started. */
export type ProjectState = "running" | "stopped" | "down" | "removing";

export interface ProjectList {
  projects: ProjectRow[]; // The projects.
}

export interface ProjectApp {
  id: string; // App ID.
  service?: string; // Name of the service in the Compose file.
  instances: number; // Desired number of instances.
  running: number; // Number of running instances.
  holder: boolean; // The app only owns shared volumes (`holdsOnly`).
  stopped: boolean; // Whether the service was stopped.
  applied: boolean; // Whether the app was deployed from a file.
  digest?: string; // Digest of the app's image.
  pulled?: string; // The digest that the next `up` deploys.
  edited?: string[]; // The edited fields that the next `apply` resets.
  editedSummary?: string; // For a Compose service: the edits by their Compose keys, in one line.
  manual?: string[]; // The settings that were added outside the Compose file, and that `apply` keeps: `backup`, or `domain` with a host and path.
}

export interface ProjectPage {
  id: string; // Project ID.
  state: ProjectState; // State of the project. `running` means started, not necessarily healthy.
  compose: boolean; // Whether the project comes from a Compose file.
  services: number; // Number of services, including the retired ones.
  retired?: number; // Number of removed services that only keep their volumes.
  previewParent?: boolean; // Nobody has deployed this group. It exists because it contains previews, or did so.
  active: number; // Number of services with a running instance.
  release?: ProjectRelease; // The latest release.
  preview?: ProjectPreview; // Expiry settings of a preview environment.
  maintenance?: ProjectMaintenance; // Present while the project is in maintenance mode.
  mayChange: boolean; // Whether you have permission to make changes.
  why?: string; // What the project is waiting for.
  problem?: string; // Why the last action is incomplete.
  apps: ProjectApp[]; // The project's apps.
  imageTable?: Record<string, {
    digest?: string; // The digest that the name stands for.
    pulled?: string; // The digest from a later pull, which a new service or job gets instead.
    users: Record<string, {
      digest?: string; // The digest that it runs.
      pulled?: string; // The digest from a later pull, which the next `up` deploys.
    }>; // The services and jobs with this image name, by ID.
  }>; // The digests of the project's images, by image name.
  removedServices?: {
    id: string; // App ID.
    image: string; // Image name.
    digest?: string; // Digest of the image that the service had.
    pulled?: string; // The digest from a later pull, which the next `up` deploys instead.
  }[]; // The services that `down --volumes` has deleted. The next `up` gives them the same images.
  jobs: {
    id: string; // Job ID.
    service?: string; // Name of the service in the Compose file.
    paused: boolean; // Whether a stop action has paused the job.
  }[]; // The project's jobs.
  volumes: {
    id: string; // Volume ID.
    app: string; // App ID.
    path: string; // The volume's `containerPath`.
    name?: string; // Its key, path or target in the Compose file, or else `path`.
    onlyVolumes?: boolean; // The app is no service, and only owns volumes.
    host?: string; // Host name.
  }[]; // The project's volumes.
  secrets: {
    name: string; // Secret name.
    kind?: string; // As in the list of secrets.
    applied: boolean; // Whether a deploy from a file set the secret.
  }[]; // The project's secrets.
  images: string[]; // The project's stored images.
  releases?: ProjectRelease[]; // Releases, newest first.
  variables?: StoredVariable[]; // Only with `variables=true`, and if the leader can decrypt the values.
  rollback?: number; // Number of the release that a rollback restores by default.
}

export interface StoredVariable {
  name: string; // Variable name.
  state: "unused" | "deployed" | "deploying" | "pending" | "needs_up"; // `pending`: a service or job has another value, which the action `variables` would replace. `needs_up`: only a deploy of the files would.
  deployable: boolean; // Whether the action `variables` can give a new value to a service or job.
  why?: string; // Which services get the value only from a deploy of the files, and why.
}

export interface ProjectOrder {
  action: "stop" | "start" | "restart" | "down" | "remove" | "delete" | "rollback" | "variables"; // The action to perform. `variables` deploys stored variables.
  services?: string[]; // Limit the action to these services, such as `/shop/web`. Not for `delete`, `rollback` and `variables`.
  variables?: string[]; // The names that the action `variables` deploys; by default all.
  volumes?: string[]; // The `path` of each volume that `remove` may delete; by default none.
  replicas?: Record<string, number>; // For `stop`: how many instances a later `start` gives each of `services`, if it has none now. A cron job has 1.
  release?: number; // Number of the release to roll back to.
  expect?: number; // The number that the newest release must have.
  stopTimeout?: number; // Seconds from the stop signal to SIGKILL for the containers that this request stops. By default, their definitions decide. Not for `start`, `rollback` and `variables`.
  keepImages?: boolean; // A restart does not resolve the tags again.
  keepDependents?: boolean; // A restart leaves the services running that ask to restart with the given ones.
  dryRun?: boolean; // Check the request and report the result without changing anything.
  allow?: ("cancel-deployments" | "data-loss" | "shared-data" | "docker-only" | "empty-volumes" | "subprojects")[]; // Skip only these guards. `force` skips all guards.
  force?: boolean; // Skip all guards, and cancel any deployment in progress.
}

export interface ProjectPlan {
  changed: boolean; // Whether the request changes anything.
  deploymentId?: string; // ID of the deployment, if one was started.
  version?: string; // Version timestamp of the deployment.
  release?: string; // For a rollback or a deploy of variables that has begun: the ID for `/muster/releases/{id}`.
  restores?: number; // Number of the release that a rollback restores.
  newest?: number; // Number of the latest release.
  steps: Step[]; // The changes that the action makes.
  kept: {
    kind: string; // Type of the object.
    name: string; // Name of the object.
    text: string; // Human-readable explanation.
  }[]; // What the action leaves in place.
  warnings: string[]; // Warnings about the action.
}
