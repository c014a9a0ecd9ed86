/* An app with `everyHost` has a slot for each host that meets its constraints.
 *
 * The stored definition of such an app has 1 instance, or 0 if the app is suspended. So a
 * host that comes or goes makes no version. Users see a copy with the number of hosts. */
#ifndef MU_APPS_MACHINE_HOSTS_SLOTS_H
#define MU_APPS_MACHINE_HOSTS_SLOTS_H

#include <muster/app.h>

#include "base/omap.h"

struct known_host;
struct match_result;
struct sched_app;
struct sched_task;
struct scheduler;

/* Nothing replaces an instance on a lost host. So it is remembered for at least this
 * long, and simply goes on if the host returns. */
#define SLOTS_KEEP_LOST_MS 3600000u

struct slot_of_host {
    const struct known_host *host;
    bool can_run;   /* the agent has the containerizer, the roles and so on */
    bool is_vacant; /* an instance may be launched here */
    char *refusal;  /* why the last offer for the vacant slot was refused; NULL: none */
    uint16_t missed_port; /* of that refusal; see struct match_result */
    /* These two are valid only inside every_host.c. */
    bool is_taken;
    struct sched_task *keeper; /* the best of the app's tasks on the host */
};

/* The part of an app's state that belongs to this folder. */
struct slots {
    const struct mu_app *def; /* a reference; the slots match it. NULL: no slots */
    struct mu_omap of_agent;  /* agent id -> struct slot_of_host */
    uint32_t count;           /* hosts that have an instance, or wait for one */
    int64_t done_ms; /* the version of the deployment that is done with the app, or 0 */
    const struct mu_app *shown; /* a reference; see slots_show(). NULL: the stored one */
};

/* Does def want an instance on each host? def may be NULL. */
static inline bool slots_are_wanted(const struct mu_app *def)
{
    return def != NULL && def->every_host && def->instances > 0;
}

/* Match all hosts against def, unless that has been done. NULL removes the slots. */
void slots_define(struct scheduler *s, struct sched_app *a, const struct mu_app *def);
/* A host has come or changed. h is NULL if it has gone. */
void slots_take_host(struct scheduler *s,
                     struct sched_app *a,
                     const char *agent_id,
                     const struct known_host *h);
/* Could the agent start an instance of def, if it had room? */
bool slots_can_run(const struct scheduler *s,
                   const struct known_host *h,
                   const struct mu_app *def);
/* The same, even if it is a native host that leaves def to the hosts with an engine. */
bool slots_could_run(const struct scheduler *s,
                     const struct known_host *h,
                     const struct mu_app *def);

bool slots_is_vacant(const struct sched_app *a, const char *agent_id);
/* An offer of this agent has been used for the app, or refused. */
void slots_note_offer(struct sched_app *a,
                      const char *agent_id,
                      const struct match_result *m);
/* Return a vacant slot, if possible one with a refusal. NULL: none. */
const struct slot_of_host *slots_find_vacant(const struct sched_app *a);

/* The number of instances that users see for def. */
uint32_t slots_count(const struct scheduler *s, const struct mu_app *def);
/* Return a new reference to def as users see it. */
const struct mu_app *slots_show(const struct scheduler *s, const struct mu_app *def);
/* Bring a->slots.shown up to date. */
void slots_update_shown(const struct scheduler *s, struct sched_app *a);

#endif
