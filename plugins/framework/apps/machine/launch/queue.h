/* The launch queue: which apps want instances, their delay after failures, and why offers
 * were refused for them. An app in the queue is either ready or delayed. A ready app can
 * use offers. A delayed app waits for the end of its launch delay. */
#ifndef MU_APPS_MACHINE_LAUNCH_QUEUE_H
#define MU_APPS_MACHINE_LAUNCH_QUEUE_H

#include "base/omap.h"
#include "machine/launch/backoff.h"
#include "machine/launch/needs.h"
#include "machine/timers.h"

struct planned_move;
struct sched_app;
struct sched_task;

/* The description of an instance, and what it was built from. It owns both references. */
struct launch_model {
    const struct mu_task_info *info;
    const struct mu_app *def;
    bool enforces_role;
};

/* What spread.h knows about an app while it wants instances. */
struct launch_spread {
    uint64_t wait_ends_ms; /* monotonic; 0: the app has not begun to wait */
    /* Two answers, each valid in one pass (sched_offers.passes). Hosts with passed_level
     * instances or more get none. Hosts with up to allowed_level get `allowed` more. */
    uint64_t passed_in, allowed_in;
    uint32_t passed_level, allowed_level, allowed;
};

/* An app's place in the launch queue: how many instances it still wants, and why they are
 * not launched yet. */
struct launch_entry {
    uint32_t want; /* instances still to launch */
    /* An owned reference to the version to launch. NULL if want is 0. */
    const struct mu_app *def;
    /* The description of an earlier task of def. Later descriptions
     * share its memory: see describe_task() in placement.c. Zeroed: none yet. */
    struct launch_model model;
    int64_t since_ms; /* wall time when the app began to want instances */
    struct backoff backoff;
    uint64_t failed_ms;     /* mono time of the last failure that counted; 0: none */
    int64_t failed_wall_ms; /* wall time of that failure */
    /* The agents of the failures behind `backoff` at which an instance has ended at its
     * start, although another one was up. */
    struct mu_strings failed_starts;
    struct launch_spread spread;
    uint64_t awaited_retry; /* see vacancies.retries */
    /* The registry has a record of the delay, or will get one. */
    bool is_recorded;
    /* The record of the delay, as loaded from the registry. queue_restore() uses and
     * frees it after all records are loaded. */
    struct scheduler_delay_record *loaded;
    struct need *need;          /* while the entry is ready; launch/needs.h */
    struct mu_list in_need;     /* in need->apps */
    struct offer_counts counts; /* relative; read them with needs_counts() */
    uint64_t refused_before; /* need->counts.processed when the entry joined the need */
    char refusal[160];       /* read it with needs_refusal() */
    int64_t last_used_ms;    /* wall time when the app last used an offer */
    bool is_ready;           /* in launch_queue.ready */
    /* The entry only asks whether an instance would fit into some offer, and launches
     * nothing. The app needs this answer before it kills an instance that must move
     * (moves/plan.h). */
    bool only_checks_room;
    struct planned_move *move; /* the app's running move (moves/rebalance.h), or NULL */
    struct mu_list link;       /* in launch_queue.ready or .delayed */
    struct sched_timer timer;  /* end of the launch delay */
};

/* An app that wants instances is in `waiting` and in one of the two lists. */
struct launch_queue {
    struct mu_list ready, delayed; /* struct launch_entry */
    struct mu_omap waiting;        /* id -> struct sched_app */
};

/* Set how many instances of the app must still be launched, and from which definition. */
void queue_want(struct scheduler *s,
                struct sched_app *a,
                const struct mu_app *def,
                uint32_t want);
/* One of the wanted instances was placed on an offer, so the app wants one fewer. */
void queue_taken(struct scheduler *s, struct sched_app *a);
/* Delay the app's next launch, because t has failed. */
void queue_failed(struct scheduler *s, struct sched_app *a, const struct sched_task *t);
/* A starting instance of the app has made progress: see backoff_advance(). */
void queue_alive(struct scheduler *s, struct sched_app *a);
/* Forget the launch delay. */
void queue_reset(struct scheduler *s, struct sched_app *a);
/* An instance of the app was added or has ended. Ask for offers again, because the app's
 * constraints may now allow agents that were refused earlier. */
void queue_places_changed(struct scheduler *s, struct sched_app *a);
/* After a failover: continue the launch delay that the registry has stored for the
 * app. */
void queue_restore(struct scheduler *s, struct sched_app *a);
/* The app's launch delay is over. */
void queue_on_timer(struct scheduler *s, struct sched_app *a);
bool queue_is_delayed(const struct scheduler *s, const struct sched_app *a);
/* Return the monotonic time at which the earliest launch delay ends. MU_NEVER_MS: no app
 * is delayed. */
uint64_t queue_next_deadline(const struct scheduler *s);

static inline void queue_model_release(struct launch_model *m)
{
    mu_task_info_unref(m->info);
    mu_app_unref(m->def);
    *m = (struct launch_model){0};
}

#endif
