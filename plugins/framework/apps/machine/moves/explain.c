/* See explain.h. */
#include "machine/moves/explain.h"

#include <inttypes.h>

#include "machine/apps/apps.h"
#include "machine/deployments/goals.h"
#include "machine/health/explain.h"
#include "machine/machine.h"
#include "machine/moves/plan.h"
#include "machine/states.h"
#include "machine/tasks/tasks.h"
#include "machine/waiting.h"

/* The operator who drains the host may not own the app whose upgradeStrategy forbids the
 * move. So the message says how to unblock the move. */
#define FORBIDDEN                                                                        \
    "its app to change: upgradeStrategy allows no additional instance and no missing "   \
    "one. Set maximumOverCapacity to 1, or restart the app"

/* An instance with volumes must end before another instance can use its data. */
static void
explain_hold(const struct mu_app *def, const struct moves_plan *p, struct mu_buf *out)
{
    (void)mu_buf_printf(
        out,
        "the deadline of the drain, because %s has %s. %" PRIu32
        " %s up, and minimumHealthCapacity asks for %" PRIu32
        ". Set a lower minimumHealthCapacity, or drain the host with --force",
        def->id,
        def->disk_count > 0 ? "persistent volumes on this host and cannot move"
                            : "an external volume and must stop before it moves",
        p->up, p->up == 1 ? "instance is" : "instances are", p->min_up);
}

static void explain_replacement(const struct scheduler *s,
                                const struct sched_app *a,
                                uint64_t now_ms,
                                struct mu_buf *out)
{
    (void)mu_buf_puts(out, "its replacement on another host");
    if (a->launch.want > 0) {
        (void)mu_buf_puts(out, ": ");
        waiting_put_launch(s, a, now_ms, out);
    }
    waiting_put_on_its_way(a, now_ms, out);
    uint32_t settling = tally_both(&a->tally, CLASS_SETTLING);
    if (settling > 0) {
        (void)mu_buf_printf(out, ", %" PRIu32 " not healthy or ready yet", settling);
        explain_put_checks(a, true, now_ms, out);
    }
}

bool moves_explain(const struct scheduler *s,
                   const struct sched_task *t,
                   uint64_t now_ms,
                   struct mu_buf *out)
{
    const struct sched_app *a = t->app;
    if (!t->is_leaving || t->kill != KILL_NONE || !t->confirmed) {
        return false;
    }
    struct goal g;
    struct moves_plan p;
    goal_of(a, &g);
    moves_plan(&a->tally, g.def, g.count, &p);
    bool is_coming = a->launch.want > 0 || waiting_is_on_its_way(a) ||
                     tally_both(&a->tally, CLASS_SETTLING) > 0;
    if (s->link != LINK_SUBSCRIBED) {
        (void)mu_buf_puts(out, "the connection to a master");
    } else if (p.is_held && (g.def->disk_count > 0 || g.mode != GOAL_RESTART)) {
        /* A restart cannot replace an instance with persistent volumes, because the new
         * task would need the same host. */
        explain_hold(g.def, &p, out);
    } else if (g.mode == GOAL_RESTART) {
        (void)mu_buf_puts(out, "its app's running deployment to replace it");
    } else if (p.is_forbidden) {
        (void)mu_buf_puts(out, FORBIDDEN);
    } else if (is_coming) {
        explain_replacement(s, a, now_ms, out);
    } else if (p.up <= p.min_up) {
        (void)mu_buf_printf(out,
                            "its turn: %" PRIu32 " %s of its app %s up, and "
                            "minimumHealthCapacity asks for %" PRIu32,
                            p.up, p.up == 1 ? "instance" : "instances",
                            p.up == 1 ? "is" : "are", p.min_up);
    } else {
        (void)mu_buf_puts(
            out, "its turn, because the app's instances are moved one at a time");
    }
    return true;
}
