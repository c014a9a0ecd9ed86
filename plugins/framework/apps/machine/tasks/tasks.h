/* The table of tasks. Each task belongs to an app, and counts in the app's tally. */
#ifndef MU_APPS_MACHINE_TASKS_TASKS_H
#define MU_APPS_MACHINE_TASKS_TASKS_H

#include <string.h>

#include <muster/app.h>
#include <muster/task.h>

#include "base/alloc.h"
#include "base/list.h"
#include "domain/app/verdict.h"
#include "machine/health/listeners.h"
#include "machine/scheduler.h"
#include "machine/tasks/absence.h"
#include "machine/tasks/agents.h"
#include "machine/tasks/tally.h"
#include "machine/timers.h"

struct sched_app;
struct sched_home;

/* A task that stays in TASK_UNKNOWN for this long is given up. */
#define TASK_UNKNOWN_TIMEOUT_MS 75000u

/* The members of a task that most tasks never need. */
struct task_rare {
    /* The key of the home that the task has left at its end. It is set only if the
     * registry may not know yet that the home has data. */
    char *left_home;
    /* The subscription (scheduler.subscriptions) in which SET_CHECKS was sent last. */
    uint64_t asked_in;
    /* Monotonic times. 0 means that the event has not happened. */
    uint64_t kill_sent_ms, unreachable_ms, unknown_ms;
    uint64_t progress_ms;     /* the launch last made progress: see launch_time.h */
    uint64_t kill_overdue_ms; /* from then on, a repeated KILL ends a custom executor */
    struct scheduler_grace grace; /* of the kill, instead of that in the definition */
    /* What the master's hold of the kill waits for, and when the hold ends at the latest.
     * NULL: the kill is not held. */
    char *held_for;
    uint64_t held_until_ms;
    /* See absence.c. Monotonic: the end of ABSENCE_RETURNED, and of absence_spare(). */
    uint64_t trusted_ms, spared_until_ms;
    uint64_t surplus_ms; /* how long the stand-in has stayed after the last return */
    /* The agent sends its next report about the launch within this time. */
    uint64_t next_report_ms;
    /* A text for users that says what the agent is doing to start the task. NULL: not
     * reported. */
    char *doing;
    char *partner; /* the id of a task: see launch/partners.h */
    struct task_listeners listeners;
};

/* One task. A large cluster has a million tasks, so the small members are grouped to
 * avoid padding. */
struct sched_task {
    const char *id; /* the key in app->tasks */
    /* An instance of a pod has several containers, and each of them is a task of its own
     * for the master: see containers.h. Other instances have none. */
    struct scheduler_containers containers;
    struct sched_app *app;
    /* An owned reference to the definition that the task was launched from. If the
     * registry has lost that version, def is another version of the app, and
     * def->version_ms differs from the task's version_ms. */
    const struct mu_app *def;
    int64_t version_ms, staged_ms, started_ms; /* wall */
    struct sched_agent *agent;
    const struct sched_host *host;
    char *ip;                /* NULL: the host's address. Use task_ip() */
    struct sched_home *home; /* see homes/homes.h; NULL: no persistent volumes */
    struct task_rare *rare;  /* NULL: all its members are zero. Use task_rare() */
    uint8_t state;           /* enum mu_task_state */
    uint8_t phase;           /* enum task_phase */
    uint8_t kill; /* enum kill_state: has the scheduler decided to kill the task? */
    unsigned absence : 3; /* enum absence */
    /* A user killed the task with scale=true, and the app was scaled down by one for
     * it. */
    bool is_scaled : 1;
    /* The task ended before any agent started it, so it wrote no data into its home. */
    bool never_ran : 1;
    bool has_vacated : 1;       /* see launch/vacancies.h */
    bool is_of_this_leader : 1; /* it was neither loaded nor adopted (orphans/adopt.h) */
    bool is_old : 1;     /* it does not run the wanted configuration: apps/wanted.h */
    bool is_leaving : 1; /* it must leave its agent: moves/leaving.h */
    /* The master or the agent has reported the task's state since the records were
     * loaded. */
    bool confirmed : 1;
    bool settled : 1;  /* see SCHED_SETTLE_MS */
    bool inactive : 1; /* past inactiveAfterSeconds, or ABSENCE_REPLACED */
    /* See health/replacement_counts.h. */
    bool is_replacement : 1, is_failing : 1;
    bool is_excused : 1;   /* see health/excuses.h */
    bool is_announced : 1; /* it counts in app->checked */
    bool is_unchecked : 1; /* it runs, and its agent does not run its checks */
    bool has_crashed : 1, lacked_memory : 1; /* for the event of its end */
    /* Where app->tally counts the task. */
    bool is_counted : 1, counted_old : 1, counted_leaving : 1, counted_unknown : 1;
    uint8_t counted_class, counted_shown;
    uint32_t in_batch; /* index + 1 in scheduler.store.batch; 0: not there */
    uint32_t port_count;
    union { /* use task_ports() */
        uint16_t few_ports[4];
        uint16_t *many_ports;
    };
    /* The status update that the registry is storing. The update is acknowledged when the
     * record is durable. See task_storing() in containers.h. */
    uint64_t storing;
    /* Results of the checks in def. Empty if nobody runs them. */
    struct mu_check_results results;
    struct verdict verdict; /* computed from results */
    struct mu_list news;    /* in app->replacements.news */
    /* Monotonic times. 0 means that the event has not happened. */
    uint64_t launched_ms, running_ms;
    struct sched_timer timer;
    /* Links in the lists scheduler.known and scheduler.unheard. A confirmed task is not
     * in unheard. */
    struct mu_list known, unheard;
    struct mu_list on_agent; /* in agent->tasks */
};

static inline const uint16_t *task_ports(const struct sched_task *t)
{
    return t->port_count <= MU_COUNT_OF(t->few_ports) ? t->few_ports : t->many_ports;
}

/* These never return NULL. task_edit_rare() allocates the members if necessary. */
static inline const struct task_rare *task_rare(const struct sched_task *t)
{
    static const struct task_rare none;
    return t->rare != NULL ? t->rare : &none;
}

static inline struct task_rare *task_edit_rare(struct sched_task *t)
{
    if (t->rare == NULL) {
        t->rare = MU_NEW(struct task_rare);
    }
    return t->rare;
}

/* When the last KILL has left the master, or will have left it. */
static inline uint64_t task_kill_leaves_ms(const struct sched_task *t)
{
    const struct task_rare *r = task_rare(t);
    return r->held_until_ms > r->kill_sent_ms ? r->held_until_ms : r->kill_sent_ms;
}

static inline struct mu_task_id task_id_of(const struct sched_task *t)
{
    struct mu_task_id id = {0};
    memcpy(id.s, t->id, strlen(t->id)); /* task_add() has checked the length */
    return id;
}

/* NULL: not known. */
static inline const char *task_ip(const struct sched_task *t)
{
    return t->ip != NULL ? t->ip : t->host->ip;
}

struct sched_task *task_get(const struct scheduler *s, const char *id);
/* Return the task that an update with this id refers to, or NULL. If the id names a
 * container of a pod instance, return the instance and set *out_container to that
 * container. Otherwise *out_container is NULL. */
struct sched_task *task_of_update(const struct scheduler *s,
                                  const struct mu_task_id *id,
                                  struct scheduler_container **out_container);
/* Create a task of the app. The caller must call agents_add_task() next. */
struct sched_task *task_add(struct scheduler *s, struct sched_app *a, const char *id);
/* Give a new task its host ports. Zeros are left out. health/own_checks.h
 * restores them for the port definitions without a host port. */
void task_set_ports(struct sched_task *t, const uint16_t *ports, size_t count);
void task_free(struct scheduler *s, struct sched_task *t);
/* If the scheduler's process runs checks of t, end them. */
void task_stop_checks(struct scheduler *s, struct sched_task *t);
/* Call this after any change of t. It updates the task's class and timer, and marks its
 * app as dirty. */
void task_touch(struct scheduler *s, struct sched_task *t);
/* Record that t may have written data into its home. From then on, the scheduler never
 * gives up that home unless a user asks for it. */
void task_uses_home(struct scheduler *s, struct sched_task *t);
/* End t with this state, and remove it from the tally of its app. The caller must then
 * call store_task() or store_task_update(). That commit removes the task's record, and t
 * is freed when the commit is durable. */
void task_end(struct scheduler *s, struct sched_task *t, uint32_t state);
/* Return true if the scheduler may neither forget t nor replace it while its agent is
 * unreachable. This is the case if t uses volumes that only one task may use, or borrowed
 * ones, and its unreachableStrategy is disabled. The scheduler must then be certain that
 * t has ended. */
bool task_must_be_awaited(const struct sched_task *t);
/* Call this when the app's definition or deployment has changed. It decides again which
 * of the app's tasks run the wanted configuration. */
void task_judge_all(struct scheduler *s, struct sched_app *a);

#endif
