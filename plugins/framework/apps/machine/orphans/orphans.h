/* The table of orphans: tasks and homes (homes/homes.h) that agents report, and for which
 * the registry has neither a record nor a tombstone (ended.h). reports.c fills the table.
 * An orphan leaves it when its app adopts it, when a person deletes it, or when its agent
 * does not have it any more. */
#ifndef MU_APPS_MACHINE_ORPHANS_ORPHANS_H
#define MU_APPS_MACHINE_ORPHANS_ORPHANS_H

#include "base/list.h"
#include "base/map.h"
#include "base/omap.h"
#include "domain/message.h"
#include "machine/timers.h"

/* An agent that has orphans, or that may have some. */
struct orphan_host {
    struct mu_agent_info info; /* without its resources */
    struct mu_list orphans;    /* struct orphan.on_host */
    bool is_asked;             /* DESCRIBE was sent, and the answer is still to come */
};

struct orphan {
    /* The id of a task or of a pod's instance. For a home: "shop_db.UUID", as in the
     * labels of its reservations. */
    const char *id;
    char *app_id; /* "": the id of the task names no app */
    struct orphan_host *host;
    struct mu_list on_host;
    bool is_home;
    /* Of the home, or of the home that the task uses. Empty: the task has none. */
    struct mu_uuid home_id;
    /* Of the home, or of the task together with its containers and their executor. */
    struct mu_resources resources;
    bool is_being_deleted; /* the registry is storing a person's command */

    /* A home. */
    bool is_used;      /* by a task that is an orphan too */
    bool is_inherited; /* it was reserved under another framework id */

    /* A task. `parts` has one description, or one for each container of a pod that has
     * not ended. It is empty if the master runs in another process. */
    struct {
        struct orphan_part {
            const struct mu_task_info *info;
            uint32_t state;
            struct mu_check_results results;
        } * v;
        size_t count, cap;
    } parts;
    uint32_t state;
    int64_t staged_ms, started_ms;
    char ip[46];
    bool is_seen; /* adopt.c has looked for a task that stands in for this one */
    /* The version of the definition that the task was last compared with, and the
     * result. */
    int64_t compared_ms;
    bool is_current;
};

struct orphans {
    struct mu_map by_id;   /* id -> struct orphan */
    struct mu_omap by_app; /* "<id of the app> <id>" -> struct orphan */
    struct mu_map hosts;   /* agent id -> struct orphan_host */
    size_t homes;          /* orphans with is_home */
    size_t asked;          /* hosts with is_asked */

    struct mu_map ended; /* id -> struct tombstone: ended.h */
    struct mu_heap ended_by_age;

    /* The rest belongs to adopt.c and wait.c. */
    /* Monotonic time at which an agent of the lost cluster last came back. 0: never. */
    uint64_t returned_ms;
    struct mu_omap outdated; /* ids of apps that have adopted outdated tasks */
    bool may_redeploy;
    bool has_queue;     /* the master says that agents wait to be taken back */
    bool is_prolonged;  /* the time of the wait does not run */
    bool is_marked;     /* the registry has the record "orphans", or is storing it */
    bool has_held_back; /* offers were declined while hosts were asked */
    struct sched_timer wait_timer, redeploy_timer;
    uint64_t adopted_tasks;
};

struct orphan *orphan_get(const struct scheduler *s, const char *id);
/* The first orphan of the app, and the next one after o. NULL: there is none. */
struct orphan *orphans_first(const struct scheduler *s, const char *app_id);
struct orphan *orphans_next(const struct scheduler *s, const struct orphan *o);
/* Return the orphan that is the home of the task o, or NULL. */
struct orphan *orphan_home_of(const struct scheduler *s, const struct orphan *o);
bool orphan_has_volumes(const struct orphan *o);
/* There must be no orphan with this id. */
struct orphan *orphan_add(struct scheduler *s,
                          struct orphan_host *host,
                          const char *app_id,
                          const char *id,
                          bool is_home);
/* Free o. Its host stays until orphan_host_free_if_idle() is called. */
void orphan_free(struct scheduler *s, struct orphan *o);
/* Free o, and its host if that is idle then. */
void orphan_remove(struct scheduler *s, struct orphan *o);
void orphan_release_parts(struct orphan *o);

/* Find or create the host. */
struct orphan_host *orphan_host_make(struct scheduler *s, const struct mu_agent_id *id);
/* The name for people. */
const char *orphan_host_name(const struct orphan_host *h);
void orphan_host_free_if_idle(struct scheduler *s, struct orphan_host *h);
/* Let the apps of all orphans decide again what they adopt. */
void orphans_mark_apps(struct scheduler *s);
/* Free all orphans and hosts. */
void orphans_forget_all(struct scheduler *s);

#endif
