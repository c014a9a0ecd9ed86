/* See groups.h. */
#include "agent/machine/executors/groups.h"

#include <string.h>

#include "agent/machine/task_end.h"
#include "agent/machine/task_list.h"
#include "agent/machine/task_start.h"

void agent_group_add(struct agent *a,
                     struct executor *e,
                     const struct mu_task_info *info,
                     const struct mu_framework_info *f)
{
    mu_auto_free char *sandbox = mu_xasprintf("%s/tasks/%s", e->sandbox, info->id.s);
    struct task_place place = {.kind = KIND_MEMBER, .executor = e, .sandbox = sandbox};
    agent_container_id_draw(a, &place.container_id);
    agent_task_choose(a, agent_task_add(a, info, f, &place, PHASE_CHOOSING));
}

struct group {
    bool is_ready; /* all sandboxes are prepared */
    bool is_lost;  /* a task has failed or was killed */
};

static bool is_same_group(const struct task *x, const struct task *y)
{
    return strcmp(x->info->group.s, y->info->group.s) == 0;
}

static struct group look_at(const struct executor *e, const struct task *of)
{
    struct group g = {.is_ready = true};
    for (size_t i = 0; i < e->tasks.count; i++) {
        const struct task *t = e->tasks.v[i];
        if (!is_same_group(t, of)) {
            continue;
        }
        bool has_started = t->phase == PHASE_LAUNCHING || t->phase == PHASE_RUNNING;
        g.is_ready = g.is_ready && (t->is_prepared || has_started);
        g.is_lost = g.is_lost || (t->terminal && t->state != MU_TASK_FINISHED);
    }
    return g;
}

void agent_groups_settle(struct agent *a, struct executor *e)
{
    for (size_t i = 0; i < e->tasks.count; i++) {
        struct task *t = e->tasks.v[i];
        /* An ended task only waits for the acknowledgement of its end. */
        if (t->terminal) {
            continue;
        }
        struct group g = look_at(e, t);
        if (g.is_lost && !t->kill_asked) {
            agent_task_kill(a, t, NULL);
        } else if (!g.is_lost && g.is_ready && t->phase == PHASE_PREPARING) {
            agent_task_launch(a, t);
        }
    }
}
