/* struct scheduler: the whole state of the app scheduler. The struct owns all its parts,
 * and the pointers between the parts are borrowed. Each part has its own header, which
 * also names the module that changes the part.
 *
 * scheduler_step() runs the timers that are due and handles the event. Both mark the apps
 * that they change as dirty. Then settle() decides for each dirty app which tasks to kill
 * and how many to launch, advances the deployments, runs waiting commands, matches
 * offers, and sends the changed records to the registry. A step never blocks: the answer
 * of the registry or the master is another event. */
#ifndef MU_APPS_MACHINE_MACHINE_H
#define MU_APPS_MACHINE_MACHINE_H

#include "base/arena.h"
#include "base/heap.h"
#include "base/list.h"
#include "base/map.h"
#include "base/omap.h"
#include "base/prng.h"
#include "machine/apps/service_ports.h"
#include "machine/commands/commands.h"
#include "machine/deployments/ahead.h"
#include "machine/deployments/resolving.h"
#include "machine/homes/homes.h"
#include "machine/hosts/hosts.h"
#include "machine/launch/demand.h"
#include "machine/launch/launches.h"
#include "machine/launch/offers.h"
#include "machine/launch/queue.h"
#include "machine/launch/vacancies.h"
#include "machine/moves/leaving.h"
#include "machine/moves/rebalance.h"
#include "machine/orphans/orphans.h"
#include "machine/releases/runs.h"
#include "machine/roles.h"
#include "machine/scheduler.h"
#include "machine/secrets/values.h"
#include "machine/states.h"
#include "machine/store/commits.h"
#include "machine/store/load.h"
#include "machine/tasks/index.h"
#include "machine/tasks/reconcile.h"
#include "machine/timers.h"

struct sched_stats {
    uint64_t matches; /* offers compared with the needs of waiting apps */
    uint64_t launches, kills, failures, updates, deployments_done, deployments_failed;
    uint64_t releases_failed, rollbacks;
};

/* Tasks whose kill is stored, but whose first KILL did not fit into that step. */
struct unsent_kills {
    struct mu_strings ids;
    size_t next;
    struct sched_timer timer;
};

struct sched_mark {
    int64_t version_ms;
    bool enforces_role; /* enforceRole of a top-level group */
    struct group_amounts quota;
};

struct scheduler {
    struct scheduler_config cfg; /* owns its strings */
    struct mu_prng prng;
    struct mu_now now;
    uint32_t state; /* enum sched_state */
    uint64_t epoch; /* of this leadership */
    /* Tasks of the last leadership are still being freed. No timer runs meanwhile. */
    bool is_dropping;

    /* The link to the master: link.c. */
    uint32_t link; /* enum link_state */
    struct mu_framework_id framework_id;
    bool framework_stored;
    uint64_t subscriptions; /* since the machine was created */
    /* What a remote master has said in the last SUBSCRIBED. */
    bool is_master_of_mesos;
    struct sched_roles roles;
    struct holdups *holdups; /* what queries remember of the master's views */

    /* Apps: apps/apps.c and apps/definition.c. */
    struct mu_omap apps;      /* id -> struct sched_app */
    struct mu_omap tree;      /* id -> const struct mu_app *: the current definitions */
    struct mu_omap followers; /* the ids of those with `restart` in `dependsOn` */
    struct mu_omap borrowers; /* the ids of those that borrow volumes; no values */
    int64_t last_version_ms;  /* the newest version given to an app or deployment */
    struct service_ports ports;
    struct mu_omap claims;     /* apps/claims.h */
    struct mu_list dirty_apps; /* struct sched_app */

    /* Tasks: tasks/tasks.c. */
    struct task_index tasks;   /* `known` lists the same tasks */
    struct mu_map agents;      /* id -> struct sched_agent: tasks/agents.c */
    struct mu_omap with_tasks; /* id -> struct sched_app: the apps that have tasks */
    /* `known` lists all tasks. `unheard` lists the tasks that the master has not
     * confirmed yet. tasks/reconcile.c asks the master about a limited number of tasks at
     * a time, and moves each task that it has asked about to the end of the list. */
    struct mu_list known, unheard;
    size_t unheard_count;
    uint32_t unsure_count; /* tasks in CLASS_UNSURE */
    struct reconcile reconcile;

    /* Deployments: deployments/steps.c. */
    struct mu_list deployments; /* struct deployment, oldest first */
    uint32_t running_deployments;
    struct mu_list dirty_deployments; /* struct deployment */
    /* Surplus tasks may be killed. This is false until scale_apps_initial_ms after the
     * first subscription, so that agents can report their tasks first. */
    bool may_kill_surplus;
    uint32_t kills_left; /* in this step: see kills_have_room() */
    struct unsent_kills unsent_kills;
    struct sched_timer scale_timer;
    struct leaving leaving; /* agents to move tasks off: moves/leaving.c */
    struct rebalance rebalance;
    struct hosts hosts;
    struct release_runs runs; /* of the jobs that releases wait for */

    /* Launching the missing instances of apps: the files in launch/. */
    struct launch_queue queue;
    struct mu_omap needs;     /* ready apps, grouped by what they need: launch/needs.h */
    struct mu_omap bad_hosts; /* by app id: launch/bad_host.h */
    struct vacancies vacancies;
    struct demand demand;
    struct sched_offers offers; /* those that are not answered yet */
    struct launches launches;
    struct ahead ahead; /* what agents fetch before old tasks stop */
    struct resolving resolving;

    struct homes homes;     /* reserved resources and volumes: homes/homes.h */
    struct orphans orphans; /* tasks and homes without a record: orphans/orphans.h */
    struct sched_secrets secrets;

    struct commands commands;
    struct mu_omap groups, callbacks; /* name -> struct sched_mark: commands/marks.h */

    struct store store;
    struct loading loading;
    struct sched_timer load_timer; /* when to read the registry again */

    struct mu_heap timers; /* struct sched_timer */

    /* The effects of this step borrow from arena and arena_apps until the next step. */
    struct mu_arena arena;
    struct {
        const struct mu_app **v;
        size_t count, cap;
    } arena_apps;
    struct scheduler_effects *out; /* of this step */
    struct sched_stats stats;
};

#endif
