/* See drain_text.h. */
#include "master/machine/agents/drain_text.h"

#include "master/machine/agents/agents.h"
#include "master/machine/frameworks/former.h"

static const char *name_of(const struct master_framework *f)
{
    return f->info.name != NULL && f->info.name[0] != '\0' ? f->info.name : f->info.id.s;
}

/* The reason why a task is still on the agent. Tasks with the same reason are counted
 * together. */
struct wait {
    const struct master_framework *framework;
    const char *what;
};

static const char *what_for(const struct master_task *t)
{
    const struct master_framework *f = master_scheduler_of(t->framework);
    bool is_here = f->state == FRAMEWORK_CONNECTED;
    if (mu_task_state_is_terminal(t->state) && !t->is_unreachable) {
        return is_here ? "to be acknowledged"
                       : "to be acknowledged, but its scheduler is not connected";
    }
    if (t->kill_asked) {
        return "to end";
    }
    return is_here ? "to move away" : "to move away, but its scheduler is not connected";
}

static struct wait wait_of(const struct master_task *t)
{
    return (struct wait){t->framework, what_for(t)};
}

static void explain_tasks(const struct master_agent *a, struct mu_buf *out)
{
    const struct wait first =
        wait_of(mu_list_entry(mu_list_first(&a->tasks), struct master_task, on_agent));
    unsigned same = 0;
    unsigned others = 0;
    mu_list_foreach (node, &a->tasks) {
        const struct wait w = wait_of(mu_list_entry(node, struct master_task, on_agent));
        bool is_same = w.framework == first.framework && w.what == first.what;
        same += is_same ? 1 : 0;
        others += is_same ? 0 : 1;
    }
    mu_buf_printf(out, "%u task%s of framework %s %s", same, same == 1 ? "" : "s",
                  name_of(first.framework), first.what);
    if (others > 0) {
        mu_buf_printf(out, ", and %u other task%s", others, others == 1 ? "" : "s");
    }
}

void master_drain_explain(const struct master_agent *a, struct mu_buf *out)
{
    if (a->drain.state != MU_DRAINING) {
        return;
    }
    if (!mu_list_empty(&a->tasks)) {
        explain_tasks(a, out);
    } else if (!mu_list_empty(&a->executors)) {
        const struct master_executor *e =
            mu_list_entry(mu_list_first(&a->executors), struct master_executor, on_agent);
        mu_buf_printf(out, "executor %s of framework %s to end", e->info->id.s,
                      name_of(e->framework));
    } else if (!mu_list_empty(&a->operations)) {
        mu_buf_printf(out, "%u operation%s to be acknowledged", a->operation_count,
                      a->operation_count == 1 ? "" : "s");
    } else {
        mu_buf_puts(out, "the registry to store that the agent is drained");
    }
}
