/* See explain.h. */
#include "machine/health/explain.h"

#include <inttypes.h>
#include <string.h>

#include "apps/check_left_out.h"
#include "apps/port_check.h"
#include "machine/apps/apps.h"
#include "machine/tasks/tasks.h"
#include "machine/tasks/walk.h"
#include "machine/timers.h"

/* Return the cause of a failed health check of t, or NULL if no failure is known. This
 * includes failures during the grace period, which have a cause but do not count as a
 * result. */
static const char *failure_of(const struct sched_task *t)
{
    for (size_t i = 0; i < t->results.count && i < t->def->checks.count; i++) {
        const struct mu_check_result *r = &t->results.v[i];
        if (t->def->checks.v[i].purpose == MU_CHECK_HEALTH && !r->is_good &&
            r->cause != NULL && !plug_check_is_left_out(r)) {
            return r->cause;
        }
    }
    return NULL;
}

/* Return the time until the first health check of t runs. Returns 0 if a check has no
 * delay or may have run already. */
static uint64_t first_check_left(const struct sched_task *t, uint64_t now_ms)
{
    uint64_t first = UINT64_MAX;
    /* An empty list of results means that the agent runs no checks for t. */
    if (t->state != MU_TASK_RUNNING || t->results.count == 0) {
        return 0;
    }
    for (size_t i = 0; i < t->results.count && i < t->def->checks.count; i++) {
        const struct mu_check *c = &t->def->checks.v[i];
        /* As in Marathon, only COMMAND checks and checks with is_inside have an initial
         * delay (see struct mu_check). */
        bool is_delayed = c->is_inside || c->protocol == MU_CHECK_COMMAND;
        if (c->purpose == MU_CHECK_HEALTH && !plug_check_is_left_out(&t->results.v[i])) {
            bool has_run = t->results.v[i].is_known || t->results.v[i].cause != NULL;
            uint64_t at =
                has_run || !is_delayed ? 0 : later_ms(t->running_ms, c->delay_ms);
            first = at < first ? at : first;
        }
    }
    return first != UINT64_MAX && first > now_ms ? first - now_ms : 0;
}

const struct sched_task *explain_find_closed(const struct sched_app *a, bool with_old)
{
    const struct sched_task *found = NULL;
    /* Avoid the loop for apps whose ports nobody probes. */
    if (a->def == NULL || !a->def->is_private) {
        return NULL;
    }
    TASK_WALK(walk, a);
    for (const struct sched_task *t; (t = task_walk_next(&walk)) != NULL;) {
        if (t->is_counted && t->counted_class == CLASS_SETTLING &&
            (with_old || !t->is_old) && task_rare(t)->listeners.closed_port != 0 &&
            (found == NULL || strcmp(t->id, found->id) < 0)) {
            found = t;
        }
    }
    return found;
}

void explain_put_checks(const struct sched_app *a,
                        bool with_old,
                        uint64_t now_ms,
                        struct mu_buf *out)
{
    uint64_t left_ms = 0;
    const struct sched_task *failed = NULL;
    const struct sched_task *closed = explain_find_closed(a, with_old);
    if (closed != NULL) {
        const struct task_listeners *l = &task_rare(closed)->listeners;
        /* Most ports are closed only because the instance has just started. */
        enum { USUAL_START_MS = 10 * 1000 };
        bool names_flag =
            l->is_acceptable && now_ms >= later_ms(closed->running_ms, USUAL_START_MS);
        (void)mu_buf_printf(
            out, ", " PLUG_CLOSED_PORT_FORMAT " (%s%s)", l->closed_port,
            closed->host->name,
            names_flag ? "; if that is intended, deploy with --allow-fewer-ports" : "");
    }
    /* No version with instances has checks, so avoid the loop (announce.h). */
    if (a->checked.count == 0) {
        return;
    }
    TASK_WALK(walk, a);
    for (const struct sched_task *t; (t = task_walk_next(&walk)) != NULL;) {
        if (t->state != MU_TASK_RUNNING || (t->is_old && !with_old)) {
            continue;
        }
        /* The same task is named each time. */
        if (failure_of(t) != NULL && (failed == NULL || strcmp(t->id, failed->id) < 0)) {
            failed = t;
        }
        uint64_t left = first_check_left(t, now_ms);
        left_ms = left_ms == 0 || (left > 0 && left < left_ms) ? left : left_ms;
    }
    if (failed != NULL) {
        (void)mu_buf_printf(out, ", a health check fails: %s (%s)", failure_of(failed),
                            failed->host->name);
    } else if (left_ms > 0) {
        (void)mu_buf_printf(out, ", the first health check runs in %" PRIu64 " s",
                            (left_ms + 999) / 1000);
    }
}

bool explain_put_first_check(const struct sched_task *t,
                             uint64_t now_ms,
                             struct mu_buf *out)
{
    uint64_t left_ms = first_check_left(t, now_ms);
    if (left_ms > 0) {
        (void)mu_buf_printf(out, "its first health check, which runs in %" PRIu64 " s",
                            (left_ms + 999) / 1000);
    }
    return left_ms > 0;
}
