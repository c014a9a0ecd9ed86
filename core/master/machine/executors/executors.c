/* See executors.h. */
#include "master/machine/executors/executors.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "master/machine/agents/leaving.h"
#include "master/machine/offers/agent_resources.h"
#include "master/machine/structs.h"

struct master_executor *master_executor_find(const struct master_agent *a,
                                             const struct master_framework *f,
                                             const struct mu_executor_id *id)
{
    mu_list_each (struct master_executor, e, &a->executors, on_agent) {
        if (e->framework == f && strcmp(e->info->id.s, id->s) == 0) {
            return e;
        }
    }
    return NULL;
}

struct master_executor *master_executor_create(struct master *m,
                                               struct master_framework *f,
                                               struct master_agent *a,
                                               const struct mu_executor_info *info,
                                               const char *role)
{
    struct master_executor *e = MU_NEW(struct master_executor);
    e->info = mu_executor_info_ref(info);
    e->framework = f;
    e->agent = a;
    mu_list_init(&e->on_agent);
    mu_list_init(&e->of_framework);
    mu_list_append(&a->executors, &e->on_agent);
    mu_list_append(&f->executors, &e->of_framework);
    master_agent_book_executor(m, e, role, 1);
    return e;
}

void master_executor_destroy(struct master *m, struct master_executor *e)
{
    mu_list_remove(&e->on_agent);
    mu_list_remove(&e->of_framework);
    master_agent_book_executor(m, e, NULL, -1);
    master_leaving_mark_if_affected(m, e->agent);
    mu_executor_info_unref(e->info);
    free(e);
}

void master_agent_end_executors(struct master *m, struct master_agent *a)
{
    mu_list_foreach_safe (node, &a->executors) {
        master_executor_destroy(m, mu_list_entry(node, struct master_executor, on_agent));
    }
}

bool master_executor_is_used(const struct master_executor *e)
{
    mu_list_each (const struct master_task, t, &e->agent->tasks, on_agent) {
        if (t->is_booked && t->framework == e->framework &&
            t->model->info->executor != NULL &&
            strcmp(t->model->info->executor->id.s, e->info->id.s) == 0) {
            return true;
        }
    }
    return false;
}

void master_executor_exited(struct master *m, struct master_executor *e)
{
    e->has_exited = true;
    if (!master_executor_is_used(e)) {
        master_executor_destroy(m, e);
    }
}

void master_executor_note_state(struct master *m,
                                const struct master_task *t,
                                uint32_t state)
{
    if (t->model->info->executor == NULL) {
        return;
    }
    struct master_executor *e =
        master_executor_find(t->agent, t->framework, &t->model->info->executor->id);
    if (e == NULL || !e->has_exited) {
        return;
    }
    if (mu_task_state_is_terminal(state)) {
        master_executor_exited(m, e);
    } else if (state != MU_TASK_STAGING) {
        e->has_exited = false; /* the agent has started it again for this task */
    }
}

void master_executor_ids(const struct master_agent *a,
                         const struct master_framework *f,
                         struct mu_strings *out)
{
    mu_list_each (const struct master_executor, e, &a->executors, on_agent) {
        if (e->framework == f) {
            mu_strings_add(out, e->info->id.s);
        }
    }
}
