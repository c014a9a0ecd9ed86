/* The agents that have tasks. All tasks on an agent share one copy of the agent's data.
 * The agent is forgotten when its last task is freed. */
#ifndef MU_APPS_MACHINE_TASKS_AGENTS_H
#define MU_APPS_MACHINE_TASKS_AGENTS_H

#include <muster/task.h>

#include "base/list.h"
#include "base/vec.h"

struct scheduler;
struct sched_app;
struct sched_task;

/* The host of an agent, as it was when a task was placed there. It never changes. */
struct sched_host {
    char *name;
    char *ip; /* NULL: not known */
    struct mu_pairs attributes;
    struct sched_host *older; /* NULL: none */
};

/* The instances of one app on one agent, without those that are being killed, must leave
 * or have a replacement. */
struct agent_share {
    const struct sched_app *app;
    uint32_t n[2]; /* 0: of the wanted configuration; 1: outdated */
};

struct sched_agent {
    struct mu_agent_id id;
    uint32_t state;       /* enum mu_host_state, as last reported */
    struct mu_list tasks; /* struct sched_task.on_agent, oldest first */
    /* Newest first. An agent has several entries if it has registered again with other
     * attributes. */
    struct sched_host *hosts;
    MU_VEC(struct agent_share)
    shares; /* sorted by the address of the app; none is empty */
};

/* NULL: the agent has no tasks. */
struct sched_agent *agents_get(const struct scheduler *s, const struct mu_agent_id *id);
/* Set t->agent and t->host. Call this once for each new task. ip may be NULL. */
void agents_add_task(struct scheduler *s,
                     struct sched_task *t,
                     const struct mu_agent_id *id,
                     const char *host,
                     const char *ip,
                     const struct mu_pairs *attributes);
void agents_remove_task(struct scheduler *s, struct sched_task *t);
/* Add t to its share as the tally has counted it, or take it out. */
void agents_count_task(const struct sched_task *t, bool is_added);
struct agent_share agents_share(const struct scheduler *s,
                                const struct mu_agent_id *id,
                                const struct sched_app *app);

/* A task with persistent volumes leaves its agent after the tasks that can move, and
 * after those of other frameworks, such as the runs of jobs. Replacements and runs may
 * need it, and it stays down until the agent takes tasks. */
bool agents_must_outlast_others(const struct sched_task *t);
/* A leaving task has ended. Mark the apps that have waited for it. */
void agents_task_has_left(struct scheduler *s, const struct sched_task *t);

#endif
