/* The table of homes.
 *
 * An app with persistent volumes is called resident. Each of its instances has a home:
 * the resources and volumes that are reserved for the instance on one agent. When a task
 * of the instance ends, the next task starts in the same home and finds the data there.
 * To "make" a home means to reserve its resources and create its volumes. To "clear" a
 * home means to destroy the volumes and release the reservation.
 *
 * The registry has a record of each home before the master is asked to reserve anything.
 * So no leader forgets a volume. A home stays until it is given up, for example because a
 * user deletes the app or kills the instance with `wipe`. The scheduler then clears the
 * home. It removes the record when the agent's offers do not contain the home's resources
 * any more. Except after a wipe, the agent keeps the data for a while (domain/kept.h),
 * and restore.h brings it back. */
#ifndef MU_APPS_MACHINE_HOMES_HOMES_H
#define MU_APPS_MACHINE_HOMES_HOMES_H

#include "base/omap.h"
#include "domain/message.h"
#include "machine/homes/ids.h"
#include "machine/scheduler.h"
#include "machine/states.h"
#include "machine/timers.h"

struct sched_task;

/* The part of a home that belongs to resize.h. */
struct home_resize {
    /* The situation in which the home was last compared with its app. is_replacing: a
     * restart replaces the home's task. */
    int64_t version_ms;
    bool is_replacing, had_task;
    bool must_wait;    /* the task may not be stopped yet */
    uint32_t asks;     /* requests to the master since that comparison */
    uint64_t asked_ms; /* monotonic time of the last one */
    char *why;         /* why the last offer did not help; NULL: none has failed */
    /* The latest task has the definition from before the deployment, because the host has
     * no room for the new one. fell_back_ms is the monotonic time of that launch. */
    bool has_fallen_back;
    uint64_t fell_back_ms;
};

/* The part of a home that belongs to pauses.h. */
struct home_pause {
    char *token, *phrase; /* NULL: the home is not held */
    uint64_t quiet;       /* 0: a user may have run since the last command */
    struct sched_timer timer;
};

/* The part of a home that belongs to rehearsal.h. */
struct home_rehearsal {
    struct mu_task_id id;
    struct mu_agent_id agent_id;
    uint64_t asked_ms;            /* monotonic */
    struct mu_task_status answer; /* only its state and its message */
};

struct sched_home {
    char *key; /* "<id of the app> <id>", so an app's homes sort together */
    struct mu_uuid id;
    uint32_t number; /* see numbers.h */
    char *app_id;
    struct mu_agent_id agent_id;
    char *host;
    struct mu_pairs attributes;    /* of the agent */
    struct mu_resources resources; /* as they are reserved, with the volumes */
    /* One host port for each port of the app's definition. 0 means that the port has no
     * host port. */
    uint16_t *ports;
    size_t port_count;
    uint32_t state; /* enum home_state */
    /* The app wants an instance here. After scaling down, the home is kept without an
     * instance. */
    bool is_wanted;
    /* It is idle, and the holder of a role may have newer data in another home. */
    bool is_behind;
    /* A task may have written data there. Without data, the home can be replaced. */
    bool has_data;
    bool is_loaded;          /* from a record, which may be older than the data */
    bool is_missing;         /* its agent does not have it: missing.h */
    bool is_lost;            /* it is missing, and waits for a backup: missing.h */
    bool is_data_stored;     /* the registry is known to have has_data */
    struct sched_task *task; /* the task that uses this home; NULL: none */
    int64_t last_staged_ms;  /* staged_ms of the latest task in this home */
    /* Monotonic time of the last request to the master about this home. The request was
     * to make the home, to clear it, or to list the tasks that may use it. */
    uint64_t asked_ms;
    /* A user's command gives up the home, and the registry is still writing that change.
     * No task may start here meanwhile, because the launch would write the home's record
     * again and undo the change. */
    bool is_being_given_up;
    bool keeps_data; /* the home is given up, and its agent is asked to keep the data */
    /* See restore.h. Container path -> id of a kept volume, and container path -> root of
     * that volume's disk. Both are empty unless the home is being restored. */
    struct mu_pairs restore, restore_roots;
    bool is_switched; /* the restore does not wait for an instance: restore.h */
    bool is_overdue;  /* the home is being restored, and was not offered in time */
    bool may_clear;   /* the registry has stored that the home is given up */
    bool is_clearing; /* the master was asked to destroy it at least once */
    /* One of these requests named its volumes. The executor of a pod gives the volumes
     * back later than the containers give back the rest. */
    bool is_destroying;
    /* The volumes could be in use by a task that is unknown to the scheduler. The flag is
     * set if the scheduler has asked the master for all tasks, and no such task has been
     * reported on the home's agent since then. */
    bool seems_unused;
    /* The master has answered that it knows no agent with the id agent_id. */
    bool is_agent_unknown;
    /* Of the agent, in the last offer that the app looked at. */
    uint32_t abilities, runtimes;
    struct home_resize resize;
    struct home_pause pause;
    struct home_rehearsal *rehearsal; /* NULL: none */
    /* See way_back.h. The launches that have failed since the switch, and the message of
     * the last one. */
    uint32_t start_failures;
    char *start_failure;
    bool
        is_from_backup; /* this leader has switched it in for a restore, not for a move */
    bool is_being_taken_back; /* the registry is writing the way back to this home */
    /* Its app only holds volumes, or borrows some. The record calls this "hidden". */
    bool is_hidden;
    /* See single.h. Container paths of the volumes that were added and may not exist, and
     * of those that a user has deleted. */
    struct mu_strings added, doomed;
    struct mu_strings retained;   /* the doomed ones whose data the agent keeps */
    uint32_t dooms, stored_dooms; /* deletions so far; those that the registry has */
    uint64_t destroyed_ms;        /* monotonic time of the last attempt; 0: none */
};

struct homes {
    struct mu_omap all;      /* key -> struct sched_home */
    struct mu_omap resizing; /* the homes that wait for an offer, see resize.h */
    /* "<agent id> <key>" of the loaded homes whose agent has not reported: missing.h */
    struct mu_omap unreported;
    struct mu_omap probed;  /* the homes that single_on_report() looks at */
    struct mu_omap guarded; /* the homes that are lost, or have backups: missing.h */
    uint64_t last_quiet;    /* see pauses.h */
    uint64_t rehearsed_ms;  /* the latest asked_ms of all rehearsals */
    size_t given_up;
    bool may_restore;         /* false: no home is being restored */
    struct sched_timer timer; /* see homes_on_timer() */
    /* Monotonic time at which the timer last asked for offers. A home cannot be cleared
     * while its agent is unavailable, and only an offer shows that the agent is back. 0:
     * never. */
    uint64_t polled_ms;
};

/* The first home of the app, and the next one after h. NULL: there is none. */
struct sched_home *homes_first(const struct scheduler *s, const char *app_id);
struct sched_home *homes_next(const struct scheduler *s, const struct sched_home *h);
struct sched_home *home_get(const struct scheduler *s, const char *key);
/* Is this the key of a home of the app? The home may be freed already. */
bool home_key_is_of(const char *key, const char *app_id);
/* The home of this app with this id. */
struct sched_home *
home_find(const struct scheduler *s, const char *app_id, const struct mu_uuid *id);
/* The same for the id of a struct mu_home_row. A given-up home does not count. */
struct sched_home *
home_of_row(const struct scheduler *s, const char *app_id, const char *id);
/* Does a command keep new tasks away from the volumes of h? */
bool home_is_held(const struct sched_home *h);
/* Create a home in HOME_PLANNED. The caller sets its agent and its resources. */
struct sched_home *
home_add(struct scheduler *s, const char *app_id, const struct mu_uuid *id);
void home_move(struct scheduler *s, struct sched_home *h, enum home_state to);
/* Return true if the volumes of h may hold something that a user would miss. */
bool home_may_have_data(const struct sched_home *h);
/* See is_hidden. def may be NULL. */
bool home_must_hide(const struct mu_app *def);
/* Must the agent keep the data when h is given up without a wipe? */
bool home_is_worth_keeping(const struct sched_home *h);
void homes_load(struct scheduler *s, const struct scheduler_home_record *r);
/* Link a loaded task to the home that its record names, if any. Returns the task that has
 * lost this home to t, or NULL. */
struct sched_task *homes_load_tenant(struct scheduler *s,
                                     struct sched_task *t,
                                     const struct mu_uuid *home_id);
void home_free(struct scheduler *s, struct sched_home *h);
void homes_clear(struct scheduler *s);

#endif
