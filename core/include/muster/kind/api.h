/* Plugins of the kind "api": each plugin offers an HTTP API and translates its requests
 * for the core. The API can be that of Mesos, that of Marathon, or your own.
 *
 * Such a plugin works with the functions of struct mu_core. It watches events, and it
 * queries views. A view (enum mu_query_type) is a read-only list of structs, called rows.
 * The plugin changes the state with commands for the app scheduler and with calls of
 * Mesos' operator API, and in no other way. Loop thread only. query() calls its callback
 * before it returns. submit(), watch() and operate() never call their callbacks before
 * they return. Rows and all that they point to are valid during the callback only.
 *
 * If this process does not run the role that must answer, the result is MU_E_UNSUPPORTED.
 * If the process runs the role but does not lead, the result is MU_E_NOT_LEADER. The app
 * scheduler returns MU_E_UNAVAILABLE while it loads the apps. */
#ifndef MU_KIND_API_H
#define MU_KIND_API_H

#include <muster/app.h>
#include <muster/host.h>
#include <muster/kind/containerizer.h>
#include <muster/kind/election.h>

MU_EXTERN_C_BEGIN

enum mu_roles {
    MU_ROLE_MASTER = 1u << 0,
    MU_ROLE_SCHEDULER = 1u << 1,
    MU_ROLE_AGENT = 1u << 2
};

/* ---- commands for the app scheduler ---- */

/* The comments say how each command uses the members of struct mu_command_request. */
enum mu_command_type {
    /* apps: complete definitions, which are created or replaced. ids: apps that are
     * deleted in the same deployment, for example because they are missing in a replaced
     * group. If both lists are empty, the deployment is empty and succeeds at once. */
    MU_CMD_APPS_PUT = 1,
    MU_CMD_APP_DELETE,  /* ids: the apps */
    MU_CMD_APP_RESTART, /* ids: the apps */
    /* ids: the tasks. With `scale`, a deployment reduces the instances of their apps, so
     * that the tasks are not replaced. */
    MU_CMD_TASKS_KILL,
    /* ids[0]: the deployment. With `force`, the deployment stops and the apps stay as
     * they are. Without `force`, a new deployment undoes the changes of the stopped
     * deployment. */
    MU_CMD_DEPLOYMENT_STOP,
    MU_CMD_QUEUE_RESET, /* ids[0]: the app whose launch delay is reset */
    MU_CMD_ABDICATE,    /* give up leadership */
    /* since 0.2 */
    /* ids[0]: a URL that receives the events until MU_CMD_CALLBACK_REMOVE removes the
     * URL. */
    MU_CMD_CALLBACK_ADD,
    MU_CMD_CALLBACK_REMOVE, /* ids[0]: the URL */
    /* Since 0.4. ids[0]: an app that exists. apps: older definitions of that app, each
     * with its own version_ms. The definitions become versions that the app can be rolled
     * back to, and nothing is deployed. Only as many versions are kept as
     * --zk_max_versions allows. The result lists the versions that were stored. */
    MU_CMD_APP_VERSIONS_ADD,
    /* Since 0.9. Give an app a new instance whose persistent volumes have the data of
     * kept volumes (MU_Q_VOLUMES). ids: the app, the agent's id, the agent's host, and
     * the home (struct mu_home_row) that the new instance replaces, or "". Three more ids
     * follow for each kept volume: its container path, its id, and its disk_root or "".
     * The task of the replaced home is killed, and its agent is asked to keep its data.
     */
    MU_CMD_VOLUME_RESTORE = 20,
    /* Since 0.10. Stop the task of a home and those that borrow its volumes, and start
     * none for hold_ms. ids: the app, the home, a token, and a phrase that says what they
     * wait for. The same token renews the hold, and ends it with a hold_ms of 0. Another
     * token gets MU_E_CONFLICT. A hold is not stored, so it ends with the leadership.
     * Since 0.11, a fifth id "planned" lets a task with a role check wait for its turn.
     */
    MU_CMD_HOME_HOLD,
    /* Since 0.10. Find room for the new instance of a VOLUME_RESTORE, and change nothing.
     * ids: the app, the agent or "" for the best one, and the replaced home or "". With
     * create_only, the agent of that home is ruled out. MU_E_CONFLICT: there is none. */
    MU_CMD_HOME_PLACE,
    /* Since 0.9. ids: orphans (struct mu_orphan_row). Tasks are killed. Volumes go like
     * those of a deleted app, together with the orphan that uses them. */
    MU_CMD_ORPHANS_DELETE = 30,
    /* The next commands exist since 0.9. */
    MU_CMD_DEPLOYMENT_PROMOTE = 40, /* ids[0]: a deployment with canaries, or paused */
    /* ids: an app, the task of its struct mu_release_failure, and that task's output. */
    MU_CMD_RELEASE_OUTPUT,
    /* Since 0.10. ids: a deployment, also an ended one, and one of its apps. `evidence`
     * is kept with the app's version. A running release is watched for at least hold_ms
     * more. A third id is a sentence that fails it. A fourth names the task to blame. */
    MU_CMD_RELEASE_JUDGE,
    /* Since 0.13. ids[0]: a deployment. Its new instances need not open the ports that
     * their predecessors had open. */
    MU_CMD_DEPLOYMENT_ALLOW_FEWER_PORTS,
    /* ids: a secret's name, and its sealed value, or "" for the newest value. Unless
     * create_only is set, one deployment brings all its users to that value. */
    MU_CMD_SECRET_SET = 50,
    MU_CMD_SECRET_DELETE, /* ids[0]: the name of a secret that no app uses */
    /* Since 0.12. As SECRET_SET, but the secret keeps its current value, if it has one.
     */
    MU_CMD_SECRET_STAGE,
    /* Since 0.12. ids: for each secret its name, its current version, and the stored
     * version that becomes current. No app changes. */
    MU_CMD_SECRET_SELECT,
    /* Move instances to emptier hosts. With dry_run, only return the `moves`. */
    MU_CMD_REBALANCE = 60,
    MU_CMD_QUOTA_SET, /* since 0.12. ids: a group, and its three `quota_milli` */
};

/* Since 0.10. How the new and the old instances of a release have answered requests. */
enum mu_verdict { MU_VERDICT_TOO_LITTLE, MU_VERDICT_NO_WORSE, MU_VERDICT_WORSE };
struct mu_evidence {
    uint32_t verdict; /* enum mu_verdict */
    uint64_t new_requests, new_bad, new_slow, old_requests, old_bad, old_slow;
};

struct mu_command_request {
    uint32_t struct_size;
    uint32_t type;
    const struct mu_app *const *apps;
    size_t app_count;
    const char *const *ids;
    size_t id_count;
    bool force, scale;
    bool create_only;            /* APPS_PUT: fail with MU_E_EXISTS if an app exists */
    const char *client_ip, *uri; /* for the event MU_EV_API_POST */
    /* since 0.2 */
    /* APPS_PUT: groups to create. Such a group exists even without apps, until a command
     * lists the group or one of its parents in gone_groups. The groups that contain an
     * app exist without being named here. */
    const char *const *groups;
    size_t group_count;
    const char *const *gone_groups;
    size_t gone_group_count;
    /* Only validate the change and return the steps of its deployment. Nothing is
     * stored. */
    bool dry_run;
    /* Since 0.7. TASKS_KILL, without scale: also destroy the persistent volumes of the
     * instances. `ids` may also name a home (see struct mu_home_row) in which no task
     * runs. */
    bool wipe;
    /* Since 0.9. APPS_PUT: the top-level groups whose enforceRole becomes true, and those
     * whose enforceRole becomes false. A group that does not exist is created. */
    const char *const *enforcing_groups;
    size_t enforcing_group_count;
    const char *const *lenient_groups;
    size_t lenient_group_count;
    /* Since 0.9. APPS_PUT: id -> version_ms in decimal, or "0" for "does not exist". If
     * an app has another version, the command fails with MU_E_CONFLICT. May be NULL. */
    const struct mu_pairs *expected;
    uint64_t hold_ms; /* since 0.10: HOME_HOLD, RELEASE_JUDGE */
    /* Since 0.10. VOLUME_RESTORE: unless this is 0, fail with MU_E_CONFLICT if the
     * replaced home has another `quiet`, or if HOME_PLACE would fail. */
    uint64_t quiet;
    const char *principal; /* since 0.10: the author of the change; NULL: not known */
    const struct mu_evidence *evidence; /* since 0.10: RELEASE_JUDGE */
    /* Since 0.11. APPS_PUT: ids of `apps` that start again if they have ended, and of
     * jobs in their `release.before` that run even if the app does not change. */
    const char *const *again;
    size_t again_count;
    /* Since 0.12. APPS_PUT: the ids of all apps in the user's files, also of those that
     * the command leaves out. They may share data. */
    const char *const *declared;
    size_t declared_count;
    uint32_t
        accepted_hazards; /* since 0.12: the enum mu_hazard_kind that need no force */
    bool
        keeps_guards; /* since 0.12: `force` cancels deployments, but accepts no hazard */
    const char *deployment_id; /* since 0.12: APPS_PUT: an unused UUID; NULL: any */
    bool is_rollback;  /* since 0.12: APPS_PUT: `release.before` has run for these apps */
    bool keeps_images; /* since 0.13: APP_RESTART: resolve no tag again */
    bool keeps_dependents; /* since 0.13: APP_RESTART: ignore `dependsOn[].restart` */
    /* Since 0.14. APPS_PUT, APP_RESTART: id -> milliseconds in decimal. That is the grace
     * period of the app's present tasks, if this change or a running one stops them. May
     * be NULL. */
    const struct mu_pairs *kill_graces;
};

enum mu_move_state { MU_MOVE_PLANNED, MU_MOVE_RUNNING, MU_MOVE_DONE, MU_MOVE_GIVEN_UP };
struct mu_move_row { /* since 0.9 */
    const char *app_id, *task_id, *from_host, *to_host;
    uint32_t state;  /* enum mu_move_state */
    const char *why; /* what it waits for, or why it was given up; NULL: nothing */
    /* The loads of both hosts in percent, before and after all moves of the plan. */
    uint32_t from_before, from_after, to_before, to_after;
};
/* Since 0.10. A text names others than its own subject, or shows a role's quota. A person
 * who may not see all of those gets `without`. If the other members are NULL, the text
 * names several apps. */
struct mu_named {
    const char *without, *app_id, *task_id, *framework_id, *role;
};
/* Since 0.12. */
enum mu_hazard_kind {
    MU_HAZARD_ANONYMOUS_VOLUME = 1,
    MU_HAZARD_UNMOUNTED_VOLUME = 2,
    MU_HAZARD_SECOND_INSTANCE = 4,
    MU_HAZARD_SECOND_SERVICE = 8,
    /* The next ones exist since 0.13. */
    MU_HAZARD_NEEDS_DOCKER = 16,   /* an instance would stop, and find no runtime */
    MU_HAZARD_SPLIT_DATA = 32,     /* a second replica would get an empty volume */
    MU_HAZARD_REPLACED_FOLDER = 64 /* an empty directory would replace one with data */
};
/* Since 0.12. A way in which a change can lose or damage data. */
struct mu_hazard {
    uint32_t kind;
    bool needs_force; /* false: it is only a warning */
    const char *app_id, *path, *text;
    struct mu_named named; /* of `text`; zeroed: nobody */
};
enum mu_limit { MU_LIMIT_OTHER, MU_LIMIT_DEPLOYMENTS, MU_LIMIT_SERVICE_PORTS };
enum mu_misfit { MU_MISFIT_OTHER, MU_MISFIT_SECRETS_DIR /* the best host has none */ };
struct mu_command_result { /* valid during the callback */
    uint32_t struct_size;
    /* 0, MU_E_NOT_FOUND, MU_E_EXISTS, MU_E_CONFLICT, MU_E_INVALID, MU_E_NOT_LEADER,
     * MU_E_UNAVAILABLE or MU_E_LIMIT. */
    int status;
    const char *text; /* on failure: what is wrong, with the name of the app or task */
    /* MU_E_INVALID: the JSON path of the wrong member, such as "/dependencies". NULL if
     * the error concerns the whole object. */
    const char *path;
    int64_t version_ms;
    /* NULL if there is no deployment: after a kill without `scale`, or a stop with
     * `force`. */
    const char *deployment_id;
    /* MU_E_CONFLICT: the running deployments that change the same apps. */
    const char *const *conflicts;
    size_t conflict_count;
    /* APPS_PUT: the stored apps, in the given order. APP_VERSIONS_ADD: the stored
     * versions, oldest first. */
    const struct mu_app *const *apps;
    size_t app_count;
    /* since 0.2 */
    const struct mu_deployment_step *steps; /* with dry_run */
    size_t step_count;
    /* Since 0.9. REBALANCE: the planned moves. */
    const struct mu_move_row *moves;
    size_t move_count;
    /* Since 0.9. APPS_PUT with dry_run, for each of `apps`: why its instances would not
     * fit into the cluster, or NULL. And the tasks that the deployment would replace. */
    const char *const *misfits;
    const struct mu_strings *replaced; /* one list for each of `apps` */
    const struct mu_named *named;      /* since 0.10, of `text`; NULL: nobody */
    uint32_t limit;                    /* since 0.10, MU_E_LIMIT: enum mu_limit */
    const uint32_t *misfit_kinds; /* since 0.10: enum mu_misfit for each of `misfits` */
    /* Since 0.10. HOME_PLACE: the agent, and container path -> disk_root or "". */
    const char *agent_id;
    const struct mu_pairs *disk_roots;
    const struct mu_hazard *hazards; /* since 0.12: of an accepted change */
    size_t hazard_count;
    uint32_t refused_hazard; /* since 0.13, MU_E_INVALID: enum mu_hazard_kind, or 0 */
};
typedef void (*mu_command_cb)(void *arg, const struct mu_command_result *result);

/* ---- views ---- */

/* The comments give the type of each view's rows, their order ("by id"), and the meaning
 * of the argument `key` of query(). */
enum mu_query_type {
    MU_Q_APPS = 1, /* struct mu_app_row, by id; key: an app's id */
    /* struct mu_app_row with only `app`, `number` and `release` filled, newest first.
     * key: the app's id, required. */
    MU_Q_APP_VERSIONS,
    MU_Q_APP_TASKS,   /* struct mu_app_task_row, by app and task id; key: an app's id */
    MU_Q_DEPLOYMENTS, /* struct mu_deployment_row */
    MU_Q_QUEUE,       /* struct mu_queue_row; key: NULL or MU_QUEUE_WITH_STARTING */
    MU_Q_SCHEDULER,   /* one struct mu_scheduler_row */
    /* since 0.2: struct mu_group_row, by id; groups that exist even without apps */
    MU_Q_GROUPS,
    MU_Q_CALLBACKS, /* since 0.2: struct mu_callback_row */
    /* Since 0.3: struct mu_app_row, by id, for all apps in the group `key` and in its
     * subgroups. */
    MU_Q_APPS_BELOW,
    /* Since 0.6: the next three views show pods. The views above do not contain pods, so
     * that older plugins do not mistake pods for apps without a command. */
    MU_Q_PODS,          /* struct mu_app_row, by id; key: a pod's id */
    MU_Q_POD_VERSIONS,  /* as MU_Q_APP_VERSIONS */
    MU_Q_POD_INSTANCES, /* struct mu_app_task_row with `containers`; key: a pod's id */
    /* Since 0.7: struct mu_home_row for each instance of an app with persistent volumes,
     * including instances that do not run; key: the app's id, or MU_HOMES_ALL */
    MU_Q_HOMES,        /* the next number, 16, is reserved */
    MU_Q_SECRETS = 17, /* since 0.9: struct mu_secret_row, by name; key: a name */
    MU_Q_ORPHANS = 18, /* since 0.9: struct mu_orphan_row, by app; key: an orphan's id */
    MU_Q_MOVES = 19,   /* since 0.9: struct mu_move_row, of this leader's last plan */
    MU_Q_MASTER = 20,  /* one struct mu_master_row */
    MU_Q_AGENTS,       /* struct mu_agent_row */
    MU_Q_FRAMEWORKS,   /* struct mu_framework_row */
    /* struct mu_task_row, by framework; live tasks come before completed ones */
    MU_Q_TASKS,
    MU_Q_OFFERS, /* struct mu_offer_row */
    /* Since 0.4: struct mu_usage_row for each task whose usage is known; key: an agent's
     * id. The agents begin to report their usage when this view is queried, and stop
     * after a minute without a query. So the first answer may be empty. */
    MU_Q_USAGE,
    /* Since 0.4: struct mu_member_row for each master of the cluster. The leader comes
     * first. */
    MU_Q_MASTERS,
    /* Since 0.5: struct mu_executor_row. The view leaves out the executors of tasks that
     * have their own command. */
    MU_Q_EXECUTORS,
    /* Since 0.5: struct mu_role_row, by name. The view has each role with frameworks,
     * resources, a weight or a quota, and the ancestors of these roles. */
    MU_Q_ROLES,
    /* Since 0.9: struct mu_agent_row for each agent that is marked unreachable.
     * MU_Q_AGENTS leaves these agents out, as Mesos does. key: an agent's id. */
    MU_Q_UNREACHABLE_AGENTS,
    /* Since 0.9: struct mu_volume_row for each persistent volume in the resources of an
     * agent, and for each kept volume of a connected agent; key: an agent's id. */
    MU_Q_VOLUMES = 35,
    /* Since 0.9: struct mu_retention_row for each connected agent; key: an agent's id. */
    MU_Q_RETENTION,
    /* Since 0.9: struct mu_task_row without statuses, for each task that holds resources
     * of an agent; key: the agent's id, required. */
    MU_Q_AGENT_TASKS,
    /* Since 0.9: struct mu_allocation_row, by agent; key: an agent's id. */
    MU_Q_ALLOCATIONS,
    MU_Q_LOCAL_AGENT = 40, /* one struct mu_agent_row: this process's agent */
    /* struct mu_local_task_row; live tasks come before completed ones */
    MU_Q_LOCAL_TASKS,
    /* Since 0.4: struct mu_usage_row for each running task, with the samples of the last
     * hour; key: a task's id. Without a key, the first row describes the whole host. The
     * tasks have the order of MU_Q_LOCAL_TASKS. */
    MU_Q_LOCAL_USAGE,
    /* Since 0.9: struct mu_volume_row for each kept volume of this agent, without
     * agent_id and host; key: the volume's id. */
    MU_Q_LOCAL_KEPT = 45,
    /* struct mu_flag_row: the flags of this process, for display. Secrets are hidden.
     * Code that depends on a flag calls mu_core_flag(). */
    MU_Q_FLAGS = 60,
    MU_Q_PROCESS, /* one struct mu_process_row */
    /* struct mu_registry_row for each store; key: the store's name. Standby masters
     * answer too. */
    MU_Q_REGISTRY,
    /* Since 0.11: one struct mu_flag_value_row, or none if this process lacks the flag;
     * key: the flag's full name. */
    MU_Q_FLAG_VALUE,
};

struct mu_task_failure {
    const char *task_id, *host, *agent_id, *message; /* for Marathon's lastTaskFailure */
    uint32_t state;
    int64_t wall_ms, version_ms;
};

/* Since 0.9. What became of the deployment of a version. */
enum mu_release {
    MU_RELEASE_UNKNOWN = 0,
    MU_RELEASE_RUNNING,
    MU_RELEASE_SUCCEEDED,
    MU_RELEASE_FAILED,   /* it was cancelled after an instance had failed */
    MU_RELEASE_CANCELLED /* by a user, or by another deployment */
};
enum mu_rollback { MU_ROLLBACK_UNKNOWN, MU_ROLLBACK_AUTOMATIC, MU_ROLLBACK_BY_USER };
/* Since 0.9. Why the scheduler has given up a release (`release` of struct mu_app). */
struct mu_release_failure {
    const char *reason;                    /* a sentence */
    const char *task_id, *agent_id, *host; /* of the failed instance; NULL: none */
    const char *output;                    /* its last output; NULL: not known yet */
    int64_t wall_ms, version_ms;
    const char *rollback_id; /* the deployment that rolls it back; NULL: none */
};
/* Since 0.9. One version of a stored secret. The newest version comes first. */
struct mu_secret_row {
    const char *name, *version;
    const char *sealed; /* the encrypted value, which only plugins/api/secrets can open */
    int64_t set_ms;     /* wall clock */
    const struct mu_strings *users; /* the apps whose definition has this version */
};
struct mu_app_row {
    const struct mu_app *app;
    uint32_t staged, running, healthy, unhealthy;
    const char *const *deployments; /* ids of the deployments that change the app */
    size_t deployment_count;
    const struct mu_task_failure *last_failure; /* NULL: none */
    /* Since 0.9. The versions of an app are numbered from 1. */
    uint32_t number;
    uint32_t release; /* enum mu_release */
    /* Since 0.9; NULL: none. In MU_Q_APPS and MU_Q_PODS: of the latest release that was
     * no automatic rollback. In the views of versions: of this version. */
    const struct mu_release_failure *release_failure;
    const char *made_by; /* since 0.9: the deployment of this version; NULL: not known */
    /* Since 0.10: the agent that is asked for the digest of an image; NULL: none. */
    const char *resolver_id;
    /* Since 0.10, in the views of versions: enum mu_rollback, of release_failure. */
    uint32_t rollback;
    const char *author; /* since 0.10: the principal of this version; NULL: not known */
    /* Since 0.10, of the same release as release_failure would be; NULL: none. */
    const struct mu_evidence *evidence;
    /* Since 0.11: how many of `running`, `healthy` and `unhealthy` have is_unknown. */
    uint32_t unknown, unknown_healthy, unknown_unhealthy;
    /* Since 0.11: instances that get no successor, and how many of them have failed. */
    uint32_t ended, given_up;
    /* Since 0.12. This version has run well, so a rollback may return to it. */
    bool is_known_good;
    /* Since 0.12. The release of this version has failed, and was not rolled back because
     * the new image may have changed the data. The version has not become ready since. */
    bool is_kept_for_data;
    /* Since 0.12, in the views of versions. */
    bool is_undo;        /* its deployment has undone another one */
    bool is_behind_data; /* a later image may have changed the data */
    /* Since 0.13. The deployment of this version of a Compose service has ended without a
     * failure, although the service was crashing, unhealthy or not listening. */
    bool ended_unready;
    /* Since 0.13. A port that the previous version had open, and that this one has not
     * opened although it is ready. 0: none. */
    uint16_t dropped_port;
    /* Since 0.14, in MU_Q_APPS. A Compose service without a published port or a domain,
     * which has never been seen listening or healthy. */
    bool is_worker;
};
/* Since 0.6: a container of an instance of a pod. */
struct mu_container_row {
    const struct mu_pod_container *definition;
    const char *task_id;
    uint32_t state;      /* of its task */
    int64_t since_ms;    /* wall clock: when it got this state */
    const char *message; /* of the last status; NULL: none */
    bool has_exited;     /* exit_status is known */
    int32_t exit_status; /* as from waitpid */
    bool has_healthy, healthy;
    /* One result for each of definition->checks, in the same order, or none. */
    const struct mu_check_result *checks;
    size_t check_count;
};
/* Since 0.7: a persistent volume of an instance. */
struct mu_local_volume {
    const char *container_path, *persistence_id;
    int64_t size_milli;
};
/* Since 0.7. A home is the place of one instance of an app with persistent volumes: an
 * agent, and the instance's volumes on that agent. */
struct mu_home_row {
    const char *id;   /* "shop_db.UUID", as in the labels of the reservations */
    const char *uuid; /* the end of the id */
    const char *app_id, *agent_id, *host;
    const char *task_id; /* NULL: no task runs there */
    /* false: the app was scaled down. The volumes are kept, and are used again when the
     * app is scaled up. */
    bool is_wanted;
    bool is_made; /* false: the volumes are being created */
    const struct mu_local_volume *volumes;
    size_t volume_count;
    /* Since 0.9. The volumes are on their way out: the app was deleted, or the instance
     * was wiped or replaced. Only the key MU_HOMES_ALL shows such homes. */
    bool is_given_up;
    bool keeps_data; /* with is_given_up: the agent is asked to keep the data */
    /* Since 0.9. Container path -> id of the kept volume that is being restored there.
     * While the agent has no room for the home, `volumes` is empty. */
    const struct mu_pairs *restore;
    /* The next members exist since 0.10, in MU_Q_HOMES. */
    uint32_t number; /* stays with the data; UINT32_MAX: none */
    bool is_lost;    /* its agent is gone for good, or does not have the volumes */
    /* Not 0: the home is held, and all its users have ended. The value changes if one
     * may have run in between. */
    uint64_t quiet;
};
/* Since 0.9, a key of MU_Q_HOMES: the homes of all apps, also those that are given up. */
#define MU_HOMES_ALL "all"
/* Since 0.9. A persistent volume of any framework, or a kept volume: the data of a
 * deleted app's volume, which the agent keeps for its --volume_retention. */
struct mu_volume_row {
    const char *id, *agent_id, *host, *container_path;
    int64_t size_milli;
    uint32_t disk;         /* MU_DISK_ROOT, MU_DISK_PATH or MU_DISK_MOUNT */
    const char *disk_root; /* NULL for MU_DISK_ROOT */
    /* The id of the home that the volume was made for (struct mu_home_row), and the id of
     * the framework that made it. NULL: not known. */
    const char *home_id, *framework_id;
    /* The member `role` of the volume's resource, with the details. NULL: the volume is a
     * kept one. */
    const char *role;
    bool is_used; /* by a task or an executor */
    /* Kept volumes only. The times are wall-clock times. */
    const char *app_id;
    int64_t kept_ms, until_ms;
};
/* Since 0.9. */
struct mu_retention_row {
    const char *agent_id;
    bool is_too_old;       /* always false */
    uint64_t retention_ms; /* 0: it keeps nothing */
};
/* Since 0.10. The kind of a row's member waiting_for. */
enum mu_wait {
    MU_WAIT_OTHER,       /* a thing: "its agent to come back" */
    MU_WAIT_ACTIVITY,    /* what the task's agent does: "pulling image 'x'" */
    MU_WAIT_FIRST_CHECK, /* the task's first health check */
    MU_WAIT_INSTANCES,   /* the instances of an app, which are all launched */
    MU_WAIT_LAUNCH,      /* the launch of more instances of an app */
    MU_WAIT_JOB          /* a job that runs before an app's release */
};

/* Since 0.11. Why the leader has not heard from an agent for some seconds. */
enum mu_silence {
    MU_SILENCE_NONE,
    MU_SILENCE_NO_ANSWER,    /* it has stopped answering, as after a loss of power */
    MU_SILENCE_DISCONNECTED, /* it has closed its link, as at a restart of the agent */
    MU_SILENCE_AWAITED       /* it has not reported to this leader */
};
/* Since 0.11. What the hosts find with the first `roleCheck` of an app's `expose`. */
enum mu_role_check {
    MU_ROLE_CHECK_NONE = 0, /* the app has none */
    MU_ROLE_CHECK_UNKNOWN,  /* no host has told this leader */
    MU_ROLE_CHECK_FAILS,
    MU_ROLE_CHECK_PASSES /* the instance holds the role */
};
struct mu_app_task_row {
    const char *id, *app_id, *agent_id, *host, *ip;
    uint32_t state;
    int64_t staged_ms, started_ms; /* wall-clock times; started 0: not yet */
    int64_t version_ms;            /* of the app definition that it was launched from */
    const uint16_t *ports;         /* host ports in the order of the definition */
    size_t port_count;
    const struct mu_app *app; /* the definition with that version */
    bool has_healthy, healthy;
    const char *waiting_for; /* what the task waits for; NULL: nothing */
    /* Since 0.2: one result for each of app->checks, in the same order, or none. */
    const struct mu_check_result *checks;
    size_t check_count;
    /* Since 0.6: POD_INSTANCES only, in the order of the definition. */
    const struct mu_container_row *containers;
    size_t container_count;
    const struct mu_home_row *home; /* since 0.7; NULL: no persistent volumes */
    bool is_canary;                 /* since 0.9 */
    const struct mu_named *named;   /* since 0.10, of waiting_for; NULL: nobody */
    uint32_t wait;                  /* since 0.10: enum mu_wait */
    /* Since 0.11. `state` and the health are only the last news: the task's host is
     * silent, or has not reported the task to this leader. */
    bool is_unknown;
    /* Since 0.11. The app does not count the task, and starts another in its place. */
    bool is_replaced;
    /* Since 0.11. The task must leave its host, and its stop would endanger the role. */
    bool awaits_turn;
    uint32_t role_check; /* since 0.11: enum mu_role_check */
    /* Since 0.12. A port that the task should have opened, and has not. 0: none. */
    uint16_t closed_port;
    /* Since 0.12. The task must get no traffic from gateways until its ports are open.
     * Its fitness (traffic.h) does not show this. MU_EV_INSTANCE_CHANGED reports a
     * change. */
    bool awaits_ports;
    /* Since 0.13. The scheduler stops the task, so it gets no new connections. */
    bool is_stopping;
};
/* Since 0.9. A task of the app scheduler, or the volumes of one instance, that the
 * registry has never known and that no app has adopted. */
struct mu_orphan_row {
    const char *id;     /* of a task or a pod's instance, or like mu_home_row.id */
    const char *app_id; /* NULL: not known */
    const char *agent_id, *host;
    bool is_task;
    uint32_t state;                        /* of a task */
    int64_t staged_ms;                     /* of a task; 0: not known */
    const struct mu_local_volume *volumes; /* for a task: the volumes that it uses */
    size_t volume_count;
    const char *why; /* a sentence: why no app has adopted it */
};
struct mu_group_row {
    const char *id;
    int64_t version_ms;
    bool enforces_role; /* since 0.9: enforceRole of a top-level group */
    /* Since 0.12. CPUs, MB of memory and MB of disk. A quota of 0 is no limit. */
    int64_t quota_milli[3], reserved_milli[3];
};
struct mu_callback_row {
    const char *url;
};
struct mu_deployment_action {
    uint32_t kind; /* enum mu_action_kind */
    const char *app_id;
};
enum mu_action_kind {
    MU_ACTION_START = 1,
    MU_ACTION_STOP,
    MU_ACTION_SCALE,
    MU_ACTION_RESTART
};
struct mu_deployment_step {
    const struct mu_deployment_action *actions;
    size_t count;
};
enum mu_release_phase { /* since 0.9 */
                        MU_PHASE_ROLLING = 0,
                        MU_PHASE_CANARIES, /* they start */
                        MU_PHASE_WATCHING, /* the new instances must stay up */
                        MU_PHASE_AWAITS_PROMOTION,
                        MU_PHASE_PAUSED /* it has failed, and waits for a person */
};
/* Since 0.13. What a later change meets in a running deployment. */
enum mu_stall {
    MU_STALL_NONE,
    MU_STALL_UNREADY, /* a service is not ready. A change of it replaces the deployment */
    MU_STALL_MIGRATION, /* the same, but its new image may be migrating data */
    MU_STALL_JOB        /* a service waits for a one-off job, or is one */
};
struct mu_deployment_row {
    const char *id;
    int64_t version_ms;
    const char *const *affected; /* app ids */
    size_t affected_count;
    const struct mu_deployment_step *steps;
    size_t step_count;
    size_t current_step;     /* the first step is 1; 0: not begun */
    const char *waiting_for; /* one phrase that says what the deployment waits for */
    const char *const *pods; /* since 0.6: the ids in `affected` that are pods */
    size_t pod_count;
    uint32_t phase;     /* since 0.9: enum mu_release_phase */
    const char *undoes; /* since 0.9: the failed deployment that this one rolls back */
    const struct mu_named *named; /* since 0.10, of waiting_for; NULL: nobody */
    /* The next members exist since 0.10. */
    uint32_t wait; /* enum mu_wait */
    /* NULL: waiting_for is about no app. Otherwise it begins with this id and ": ". */
    const char *awaited_app;
    bool has_canaries;  /* the release of awaited_app waits for its canaries */
    const char *author; /* the principal that has begun it; NULL: not known */
    bool serves;        /* since 0.11: the new instances have replaced the old ones */
    bool is_crashing;   /* since 0.11: it waits for instances that crash at their start */
    uint32_t stall;     /* since 0.13: enum mu_stall */
    const char *stalled_app; /* since 0.13; NULL with MU_STALL_NONE */
};
/* Since 0.2, a key of MU_Q_QUEUE. The answer then also contains apps that have nothing to
 * launch (count 0), but whose instances are starting or are on an agent that cannot be
 * reached. */
#define MU_QUEUE_WITH_STARTING "starting"
struct mu_queue_row {
    const struct mu_app *app;
    uint32_t count;
    bool overdue; /* the launch delay is over: the app waits for an offer */
    uint64_t delay_left_ms;
    int64_t since_ms; /* wall-clock time */
    uint64_t offers_processed, offers_unused;
    int64_t last_unused_ms, last_used_ms; /* wall-clock times; 0: never */
    const char *waiting_for;              /* "cpus: 0.3 wanted, 0.1 offered by host a" */
    struct {
        const char *reason; /* "InsufficientCpus" and so on, in Marathon's order */
        uint64_t declined, processed;
    } rejects[10];
    const struct mu_named *named; /* since 0.10, of waiting_for; NULL: nobody */
};
struct mu_scheduler_row {
    const char *framework_id; /* NULL: not yet */
    bool connected;
    bool recovered; /* the apps are loaded, so requests are accepted */
    const char *name, *role, *user;
    const char *waiting_for; /* NULL: nothing */
};

struct mu_master_row {
    const char *id, *hostname, *ip, *version;
    uint32_t port;
    int64_t start_ms, elected_ms; /* wall-clock times; 0: never */
    bool leading, recovered;
    const struct mu_member *leader; /* NULL: none known */
    uint32_t agents_active, agents_inactive, agents_unreachable;
    const char *waiting_for; /* NULL: nothing */
};
enum mu_member_state {
    MU_MEMBER_LEADS = 1,
    MU_MEMBER_STANDS_BY,
    MU_MEMBER_AWAY, /* it was a candidate earlier, but is not one now */
};
struct mu_member_row { /* since 0.4 */
    const struct mu_member *member;
    uint32_t state;  /* enum mu_member_state */
    int64_t away_ms; /* MU_MEMBER_AWAY: the wall-clock time when it left */
};
enum mu_drain_state { /* since 0.6; the numbers are those of Mesos */
                      MU_DRAIN_NONE = 0,
                      MU_DRAINING = 1, /* tasks are leaving the agent */
                      MU_DRAINED = 2   /* it has no tasks, and gets none */
};
/* Since 0.13. How an agent runs its tasks. 0: the agent is too old to say so. */
enum mu_runtimes {
    MU_RUNTIMES_REPORTED = 1u << 0,
    /* A containerizer with an engine gets the type DOCKER, even while that is down. */
    MU_RUNTIME_ENGINE = 1u << 1,
    /* No containerizer has an engine, and the native one can run the type DOCKER. */
    MU_RUNTIME_NATIVE = 1u << 2,
    /* With MU_RUNTIME_NATIVE: hosts with an engine are not preferred to this one. */
    MU_RUNTIME_EQUAL = 1u << 3,
    /* What the containerizer for the type DOCKER, or for other tasks, says it lacks. */
    MU_RUNTIME_DOCKER_LACKS_EXEC = 1u << 4,
    MU_RUNTIME_DOCKER_LACKS_NETWORK = 1u << 5,
    MU_RUNTIME_OTHER_LACKS_EXEC = 1u << 6,
    MU_RUNTIME_OTHER_LACKS_NETWORK = 1u << 7,
};
/* Since 0.14. Shifted left by this, the later bits of enum mu_containerizer_abilities say
 * in `runtimes` what the containerizer for the type DOCKER lacks. */
#define MU_RUNTIME_LACKS_SHIFT 6
struct mu_agent_row {
    const char *id, *hostname, *ip, *version;
    uint32_t port;
    bool active, connected;
    int64_t registered_ms, reregistered_ms; /* wall-clock times; 0: never */
    int64_t start_ms;                       /* LOCAL_AGENT only */
    const struct mu_resources *total, *used, *offered;
    const struct mu_pairs *attributes;
    const char *work_dir; /* LOCAL_AGENT only */
    const char *waiting_for;
    /* LOCAL_AGENT only: "host:port" of the master that the agent is connected to or tries
     * to reach. NULL if the agent knows no master. */
    const char *master;
    /* Why the agent accepts no new tasks, or NULL. LOCAL_AGENT has every reason. Since
     * 0.10, a master's rows have one: the agent's host is shutting down. */
    const char *unwell;
    /* Since 0.5: the resources of `total`, `used` and `offered`, with the details of
     * reservations and volumes (see struct mu_resource). In LOCAL_AGENT since 0.9. */
    const struct mu_resources *total_detailed, *used_detailed, *offered_detailed;
    /* Since 0.6. The member `deactivated` is set in MU_Q_AGENTS only. */
    bool deactivated; /* by an operator, so the agent gets no more tasks */
    uint32_t drain;   /* enum mu_drain_state */
    bool drain_has_grace, drain_marks_gone;
    uint64_t drain_grace_ms;
    int64_t drain_began_ms; /* wall clock */
    /* Since 0.8, MU_Q_AGENTS only: the number of this agent's rows in MU_Q_TASKS that are
     * not completed. */
    size_t task_count;
    /* Since 0.9, wall-clock times; 0: none. When the deadline of a drain has passed, the
     * master kills the tasks that are left. */
    int64_t drain_deadline_ms, unreachable_ms;
    /* Since 0.9. The resources that the agent was started with: `total_detailed` without
     * dynamic reservations and volumes. */
    const struct mu_resources *configured;
    const char *const *capabilities; /* since 0.9: "AGENT_DRAINING" and so on */
    size_t capability_count;
    bool routes_traffic; /* since 0.9: see route_traffic() in <muster/traffic.h> */
    const struct mu_named *named; /* since 0.10, of waiting_for; NULL: nobody */
    /* The next members exist since 0.11, in MU_Q_AGENTS only. */
    uint32_t silence; /* enum mu_silence */
    /* The silence lasts so long that instances get stand-ins, if their apps allow it. */
    bool seems_dead;
    /* Wall clock; 0: not silent. The agent's last message, or else the election. */
    int64_t silent_since_ms;
    /* Since 0.11, in LOCAL_AGENT only. */
    bool is_shutting_down; /* the host */
    bool is_retiring;      /* the agent leaves the cluster, or was expelled */
    /* The next members exist since 0.13. */
    uint32_t runtimes;          /* enum mu_runtimes */
    const char *containerizers; /* its --containerizers; NULL: the agent is too old */
};
struct mu_framework_row {
    const char *id, *name, *user, *role, *hostname, *principal, *webui_url;
    bool active, connected, completed;
    /* After a failover, the master knows this framework only from what agents have
     * reported. */
    bool recovered;
    int64_t registered_ms, reregistered_ms, unregistered_ms;
    uint64_t failover_timeout_ms;
    const struct mu_resources *used, *offered;
    /* since 0.5 */
    const char *const *roles; /* all roles of the framework */
    size_t role_count;
    bool has_many_roles; /* it has the capability MULTI_ROLE */
    bool checkpoint;
    const char *const *capabilities; /* "PARTITION_AWARE" and so on */
    size_t capability_count;
    const struct mu_pairs *labels;
    /* Since 0.8: the number of this framework's rows in MU_Q_TASKS that are not
     * completed. */
    size_t task_count;
    /* Since 0.9: the app scheduler had this framework before its registry was lost, and
     * still answers for its tasks. */
    bool is_former;
    /* Since 0.9: Mesos' message OfferConstraints as JSON. NULL: none. */
    const char *offer_constraints;
};
/* Since 0.9. What the tasks and executors of one framework and role use on one agent, or
 * what one offer holds. */
struct mu_allocation_row {
    const char *agent_id, *framework_id, *role;
    bool is_offered;
    const struct mu_resources *resources; /* with details (see struct mu_resource) */
};
/* Since 0.5. */
struct mu_executor_row {
    const struct mu_executor_info *info;
    const char *agent_id;
    const char *role;
};
struct mu_role_row {
    const char *name;
    uint64_t weight_milli;
    const char *const *frameworks; /* ids */
    size_t framework_count;
    /* Each sum includes the descendants of the role. `allocated` is what tasks and
     * executors hold. In that sum, resources that were not reserved have the role "*".
     * `reserved` also includes reserved resources that are free. */
    const struct mu_resources *allocated, *offered, *reserved;
    /* The quota. NULL: none. A resource whose limit is 0 still has an entry in
     * `limit`. */
    const struct mu_resources *guarantee, *limit;
};
struct mu_task_row {
    const struct mu_task_info *info;
    uint32_t state; /* latest known */
    bool completed;
    const struct mu_task_status *statuses; /* oldest first */
    size_t status_count;
    struct mu_container_context context; /* since 0.9 */
    const char *role; /* since 0.9: of the task, or else of its framework */
};
struct mu_local_task_row {
    const struct mu_task_info *info;
    const struct mu_container_id *container;
    const char *containerizer, *sandbox; /* the plugin's name; an absolute path */
    uint32_t state;
    bool completed;
    int64_t pid;
    const struct mu_task_status *statuses;
    size_t status_count;
    const char *framework_name, *framework_user; /* NULL: unknown */
    struct mu_container_context context;         /* since 0.9 */
    /* The next members exist since 0.9. */
    const char *role; /* of the task, or else of its framework */
    /* The framework as it was when the agent accepted the task. The row has only what the
     * framework has chosen itself: no state, times or resources. */
    const struct mu_framework_row *framework;
    int64_t accepted_ms; /* wall clock */
    bool executor_runs;  /* the task's custom executor has not ended */
};
/* The measured use of a task, or of a whole host. Since 0.4. */
struct mu_usage_sample {
    int64_t wall_ms;
    uint64_t mem_bytes;
    /* CPU use since the previous sample. 1000 is one core. */
    uint32_t cpu_milli;
    uint32_t processes; /* 0: not known */
};
struct mu_usage_row {
    const char *task_id; /* NULL: the host with all that runs on it */
    const char *framework_id, *agent_id;
    const struct mu_usage_sample *samples; /* oldest first */
    size_t sample_count;
    /* LOCAL_USAGE only. NULL if the task has not been measured yet, and in the row of the
     * host. */
    const struct mu_container_usage *latest;
    int64_t latest_ms; /* since 0.9: the wall-clock time of `latest` */
};
struct mu_offer_row {
    const char *id, *agent_id, *framework_id;
    const struct mu_resources *resources;
    const char *role; /* since 0.5 */
};
struct mu_flag_row {
    const char *name, *value;
};
/* Since 0.11. A flag as the parser has understood it, whatever its spelling and source.
 * The members for other types are zero. The pointers outlive the plugin's instance. */
struct mu_flag_value_row {
    uint32_t type; /* enum mu_flag_type; 0: this process has no such flag */
    bool is_set;   /* false: the flag has its default */
    /* MU_FLAG_BOOL. Both are false if the flag has neither a value nor a default. */
    bool is_on, is_off;
    int64_t number;    /* MU_FLAG_INT */
    uint64_t quantity; /* MU_FLAG_BYTES, or MU_FLAG_DURATION in ms */
    /* MU_FLAG_STRING; NULL: unset or empty. A URL keeps its password, so do not show
     * this text. A flag with MU_FLAG_SECRET tells only `type` and `is_set`. */
    const char *text;
    const char *const *items; /* MU_FLAG_LIST, or MU_FLAG_REPEATABLE */
    size_t item_count;
};
struct mu_process_row {
    uint32_t roles; /* enum mu_roles */
    const char *version, *hostname, *ip;
    int64_t start_ms;
    uint32_t master_port, marathon_port, agent_port; /* 0: does not listen */
    /* The reason why clients should use another process. One example is a master that
     * does not lead and does not know the leader. Another is an elected master that waits
     * for its registry. NULL: no problem. */
    const char *unwell;
};

struct mu_registry_row {
    const char *store, *plugin; /* such as "apps" and "replicated_log" */
    /* Why the registry does not answer. NULL: no reason is known. */
    const char *waiting_for;
    /* The registry's condition: a JSON object that the registry plugin writes. */
    const char *details;
    size_t details_len;
};

typedef void (*mu_row_cb)(void *arg, const void *row);

/* ---- events from the app scheduler ---- */

/* The comments name the members of struct mu_event that each event sets. */
enum mu_event_type {
    MU_EV_API_POST = 1,    /* app, client_ip, uri */
    MU_EV_STATUS_UPDATE,   /* task, text = message */
    MU_EV_DEPLOYMENT_INFO, /* deployment, step */
    MU_EV_DEPLOYMENT_STEP_SUCCESS,
    MU_EV_DEPLOYMENT_STEP_FAILURE,
    MU_EV_DEPLOYMENT_SUCCESS,
    MU_EV_DEPLOYMENT_FAILED,    /* text = reason */
    MU_EV_GROUP_CHANGE_SUCCESS, /* version_ms: the new version */
    MU_EV_GROUP_CHANGE_FAILED,
    MU_EV_APP_TERMINATED,       /* app_id */
    MU_EV_INSTANCE_CHANGED,     /* task, condition */
    MU_EV_UNKNOWN_TERMINATED,   /* task id in text */
    MU_EV_SCHEDULER_REGISTERED, /* text = framework id */
    MU_EV_LEADERSHIP_LOST,      /* the last event of a watch: end the streams */
    /* since 0.2; plugins of ABI 0.1 do not get these events */
    MU_EV_HEALTH_CHANGED, /* task, check: its result has changed */
    MU_EV_HEALTH_FAILED,  /* task, check: a failure that is not ignored */
    MU_EV_HEALTH_KILL,    /* task, text = reason: the task is replaced */
    /* task: the result of all its health checks has changed */
    MU_EV_INSTANCE_HEALTH_CHANGED,
    MU_EV_HEALTH_CHECK_ADDED,   /* app, check */
    MU_EV_HEALTH_CHECK_REMOVED, /* app_id, version_ms, check */
    /* Since 0.6. For pods, these events replace
     * MU_EV_API_POST. */
    MU_EV_POD_CREATED,    /* app, client_ip, uri */
    MU_EV_POD_UPDATED,    /* app, client_ip, uri */
    MU_EV_POD_DELETED,    /* app_id, client_ip, uri */
    MU_EV_RELEASE_FAILED, /* since 0.9: app_id, version_ms, deployment, text = reason */
    MU_EV_COUNT
};
struct mu_event {
    uint32_t struct_size;
    uint32_t type;
    int64_t wall_ms;
    int64_t version_ms;
    const char *app_id, *text, *client_ip, *uri;
    const char *condition; /* "Running", "Staging", ... */
    const struct mu_app *app;
    const struct mu_app_task_row *task;
    /* current_step is the step of the event */
    const struct mu_deployment_row *deployment;
    /* Since 0.2: the check's index in the app's or the task's checks. */
    size_t check;
    /* The next members exist since 0.10. */
    const char *principal; /* of the command that has caused the event; NULL: none */
    /* STATUS_UPDATE: the task has ended by its own fault, and nobody had asked for it. */
    bool has_crashed;
    bool lacked_memory; /* with has_crashed: it was killed at its limit of memory */
};
typedef void (*mu_event_cb)(void *arg, const struct mu_event *ev);

/* Since 0.6: the answer to a call of Mesos' operator API. Valid during the callback. */
struct mu_operator_answer {
    uint32_t struct_size;
    int status; /* HTTP */
    /* JSON if the status is 200 and the call has a result. Plain text otherwise. */
    const char *body;
    size_t len;
};
typedef void (*mu_operator_cb)(void *arg, const struct mu_operator_answer *answer);

/* Since 0.6: the files that people may read. These are the sandboxes of this agent's
 * tasks, and the log of a master or an agent. The names are those of Mesos:
 *
 *   /master/log, /slave/log
 *   the path of a sandbox on the host, or that path with "latest" as its last component
 *   /frameworks/F/executors/E/runs/latest
 */
enum mu_file_verb {
    MU_FILE_LIST = 1, /* the entries of a directory */
    MU_FILE_READ = 2, /* one piece of a file, at most 64 KiB */
    MU_FILE_COPY = 3, /* the whole file in parts */
};
/* Valid during the call only. */
struct mu_file_ask {
    uint32_t struct_size;
    uint32_t role;         /* whose files: MU_ROLE_MASTER or MU_ROLE_AGENT */
    const char *principal; /* the client's name; NULL: not signed in */
    uint32_t verb;         /* enum mu_file_verb */
    const char *path;
    /* For MU_FILE_READ. offset -1 asks for the file's size only. length -1 asks for as
     * much as possible. */
    int64_t offset, length;
};
struct mu_file_row {
    const char *path, *user, *group;
    uint32_t mode; /* as from stat() */
    uint64_t links;
    int64_t size, modified_s; /* bytes; seconds since 1970 */
};
/* Valid during the callback. */
struct mu_file_part {
    uint32_t struct_size;
    int status;       /* HTTP */
    const char *text; /* for people, if the status is not 200 */
    const struct mu_file_row *rows;
    size_t row_count;
    const void *data;
    size_t len;
    int64_t offset, size; /* where the data begins; the size of the whole file */
    bool has_more;        /* file_next() fetches the next part */
    bool is_broken;       /* reading failed before the end of the file */
};
struct mu_file; /* one request; the caller closes it */
typedef void (*mu_file_cb)(void *arg, const struct mu_file_part *part);
typedef void (*mu_file_root_cb)(void *arg, const char *name, const char *path);
struct mu_watch;
struct mu_task_watcher; /* <muster/traffic.h> */
struct mu_report_place;
struct mu_traffic_host;
struct mu_secret_source; /* <muster/secrets.h> */
struct mu_reader;        /* a view that is read in parts; since 0.8 */
struct mu_exec_call;     /* one program that runs in a container; since 0.4 */

/* Since 0.9: the largest file of backup_save() and backup_restore(), in bytes. */
#define MU_BACKUP_MAX (512u * 1024 * 1024)
/* Since 0.9. If status is negative, text is a phrase that says why. `file` is the result
 * of backup_save(), and NULL in all other cases. The callback may take the file's memory
 * by copying the struct and zeroing the original. */
struct mu_buf;
typedef void (*mu_backup_cb)(void *arg,
                             int status,
                             const char *text,
                             struct mu_buf *file);

/* ---- the functions that the core offers ---- */

struct mu_core {
    uint32_t struct_size;
    void *impl;
    /* Submit a command. cb runs once, when the change is stored or refused. If submit
     * returns an error, cb never runs. */
    int (*submit)(const struct mu_core *c,
                  const struct mu_command_request *cmd,
                  mu_command_cb cb,
                  void *arg,
                  struct mu_error *err);
    /* Call cb for each row of a view, see enum mu_query_type. key selects rows, NULL
     * means all. Returns the number of rows or a negative code. */
    int (*query)(
        const struct mu_core *c, uint32_t type, const char *key, mu_row_cb cb, void *arg);
    struct mu_watch *(*watch)(const struct mu_core *c, mu_event_cb cb, void *arg);
    void (*unwatch)(struct mu_watch *w); /* no event is delivered after this */

    /* The members below exist since 0.4. */

    /* Connect to the HTTP server of an agent. The agent makes the connection to this
     * master, so the agent needs no open port. MU_E_NOT_FOUND: no such agent is
     * connected. MU_E_UNSUPPORTED: the agent's version cannot do this. */
    int (*agent_connect)(const struct mu_core *c,
                         const char *agent_id,
                         const struct mu_stream_events *events,
                         void *arg,
                         struct mu_stream **out,
                         struct mu_error *err);
    /* Run a program in the container of a task on this process's agent. The rules are
     * those of the same functions in containerizer.h. MU_E_NOT_FOUND: the task does not
     * run here. MU_E_UNSUPPORTED: the task's containerizer cannot do this. */
    int (*exec)(const struct mu_core *c,
                const char *task_id,
                const struct mu_exec_spec *spec,
                const struct mu_exec_events *events,
                void *arg,
                struct mu_exec_call **out,
                struct mu_error *err);
    int (*exec_write)(struct mu_exec_call *x, const void *data, size_t len);
    void (*exec_kill)(struct mu_exec_call *x);
    void (*exec_pause)(struct mu_exec_call *x, bool is_paused);
    void (*exec_resize)(struct mu_exec_call *x, uint16_t rows, uint16_t columns);

    /* Since 0.6. Make one call of Mesos' v1 operator API on behalf of `principal`, which
     * may be NULL. role is MU_ROLE_MASTER or MU_ROLE_AGENT. json is the body of the
     * request. Calls that stream their answer are refused. cb runs once, later. */
    int (*operate)(const struct mu_core *c,
                   uint32_t role,
                   const char *principal,
                   const char *json,
                   size_t len,
                   mu_operator_cb cb,
                   void *arg,
                   struct mu_error *err);

    /* Since 0.6. Read a file or a directory on a worker thread. cb later gets the first
     * part, or the reason why there is none. Returns NULL if no worker is free. */
    struct mu_file *(*file_open)(const struct mu_core *c,
                                 const struct mu_file_ask *ask,
                                 mu_file_cb cb,
                                 void *arg);
    /* Ask for the next part of a MU_FILE_COPY request. If this returns an error, no part
     * follows. */
    int (*file_next)(struct mu_file *f);
    /* End the request. No part is delivered afterwards. The request's callback may call
     * file_close(), too. */
    void (*file_close)(struct mu_file *f);
    /* Call cb for each name that the principal can read. cb gets the name and the
     * matching path on the host. */
    void (*file_roots)(const struct mu_core *c,
                       uint32_t role,
                       const char *principal,
                       mu_file_root_cb cb,
                       void *arg);

    /* Since 0.8. Read a view in parts, so that a long answer does not delay other
     * requests. The cluster may change between two parts. Each row shows its object as it
     * is when the row is read, and no object is reported twice. MU_Q_APP_TASKS has
     * several parts. Since 0.9, so have MU_Q_POD_INSTANCES, and all of MU_Q_AGENTS with
     * the key "". MU_Q_TASKS has several parts if key is a framework's id, and one part
     * if key is NULL. Other views have one part. type and key are those of query(). */
    struct mu_reader *(*read_begin)(const struct mu_core *c,
                                    uint32_t type,
                                    const char *key);
    /* Call cb for about max more rows. Returns 1 if more may follow, 0 at the end, or a
     * negative code: for example, this master does not lead any more. */
    int (*read_next)(struct mu_reader *r, size_t max, mu_row_cb cb, void *arg);
    void (*read_end)(struct mu_reader *r);

    /* Since 0.9. Destroy a kept volume of this process's agent. On success the volume is
     * gone for good, and a worker removes its files. MU_E_NOT_FOUND: no such volume. */
    int (*kept_delete)(const struct mu_core *c, const char *id, struct mu_error *err);

    /* Since 0.9. Save all that the registry stores, as it is at this moment. The file
     * holds the passwords of all apps. cb runs once, later, unless this returns an error.
     * MU_E_UNAVAILABLE: try again later, on the leader. */
    int (*backup_save)(const struct mu_core *c,
                       mu_backup_cb cb,
                       void *arg,
                       struct mu_error *err);
    /* Since 0.9. Replace all that the registry stores with such a file, and end the
     * leadership. The next leader finishes the work, so every master must be of a version
     * that has this call. The file's bytes must stay valid until cb runs. Errors of the
     * call: MU_E_UNAVAILABLE, and others that describe the file. Statuses of cb:
     *   0                     the cluster will have the state of the file
     *   MU_E_EXISTS           it has apps or settings, and may_replace is false
     *   MU_E_UNAVAILABLE      it keeps its state
     *   MU_E_UNKNOWN_OUTCOME  it will have either its own state or that of the file */
    int (*backup_restore)(const struct mu_core *c,
                          struct mu_slice file,
                          bool may_replace,
                          mu_backup_cb cb,
                          void *arg,
                          struct mu_error *err);

    /* Since 0.9. Make `latest` of MU_Q_LOCAL_USAGE fresh for all running tasks. Returns
     * false if there is nothing to wait for. Otherwise cb runs once, within two seconds
     * and before the plugin stops. A task that could not be measured keeps its older
     * reading. Frequent calls share their readings. */
    bool (*measure)(const struct mu_core *c, mu_cb cb, void *arg);

    /* Since 0.9. <muster/traffic.h> describes these three functions. */
    int (*watch_tasks)(const struct mu_core *c, const struct mu_task_watcher *w);
    void (*hold_kill)(const struct mu_core *c,
                      const struct mu_task_watcher *w,
                      const char *framework_id,
                      const char *task_id,
                      const char *waiting_for);
    int (*route_traffic)(const struct mu_core *c, const struct mu_traffic_host *t);
    /* Since 0.9. See <muster/secrets.h>. */
    int (*provide_secrets)(const struct mu_core *c, const struct mu_secret_source *s);
    /* Since 0.9. See <muster/traffic.h>. */
    bool (*report_tasks)(const struct mu_core *c,
                         const struct mu_task_watcher *w,
                         struct mu_report_place *place);
};

static inline void mu_core_flag_copy(void *arg, const void *row)
{
    *(struct mu_flag_value_row *)arg = *(const struct mu_flag_value_row *)row;
}

/* Since 0.11. Read a flag of the core or of any plugin of this process, by its full name.
 * All members are zero if there is no such flag. */
static inline struct mu_flag_value_row mu_core_flag(const struct mu_core *c,
                                                    const char *name)
{
    struct mu_flag_value_row value = {0, false, false, false, 0, 0, NULL, NULL, 0};
    (void)c->query(c, MU_Q_FLAG_VALUE, name, mu_core_flag_copy, &value);
    return value;
}

struct mu_api_ops {
    uint32_t struct_size;
    /* Called once, between create and start. It passes the roles of this process and the
     * functions of the core to the plugin. The functions stay valid as long as the
     * instance. Register HTTP routes in start. */
    void (*attach)(void *instance, uint32_t roles, const struct mu_core *core);
};

MU_EXTERN_C_END

/* Since 0.9. In query(), this text followed by a task's id is a key of MU_Q_TASKS,
 * MU_Q_APP_TASKS and MU_Q_POD_INSTANCES. It selects the tasks with that id, or the
 * instance with such a container, without a walk over the other tasks. */
#define MU_KEY_OF_TASK "task/"

#endif
