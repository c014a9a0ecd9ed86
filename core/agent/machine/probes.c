/* See probes.h. */
#include "agent/machine/probes.h"

#include <stdio.h>
#include <string.h>

#include "agent/machine/effects.h"
#include "agent/machine/journal.h"
#include "agent/machine/task_list.h"
#include "agent/machine/updates.h"
#include "apps/port_check.h"
#include "domain/task.h"

#define TIMEOUT_MS 20000u /* for checks without a timeout */

void agent_probes_begin(struct agent *a, struct task *t)
{
    if (t->checks.list.count > 0 && t->checks.plan == NULL) {
        /* Use wall time, because the task may have started before this process. The age
         * is negative if the clock was set back. */
        int64_t age_ms = a->now.wall_ms - t->running_wall_ms;
        /* Frameworks that use Mesos' API expect one attempt in each interval. */
        t->checks.wants_extra_runs =
            !a->cfg.omits_extra_checks && (t->framework.capabilities & MU_CAP_MESOS) == 0;
        checks_start(&t->checks, &a->plan, a->now.mono_ms,
                     age_ms > 0 ? (uint64_t)age_ms : 0);
    }
}

static void forget(void *arg, uint64_t token)
{
    agent_emit(arg, AGENT_FX_UNPROBE)->token = token;
}

void agent_probes_end(struct agent *a, struct task *t)
{
    checks_stop(&t->checks, forget, a);
}

/* ---- running the checks ---- */

/* The address to connect to. Marathon's MESOS_* checks connect from inside the container.
 * Other checks connect from the host, as a client of the task does. */
static const char *
address_of(const struct agent *a, const struct task *t, const struct mu_check *m)
{
    if (m->is_inside) {
        return m->is_ipv6 ? "::1" : "127.0.0.1";
    }
    bool has_own = task_network(t->info)->network == MU_NETWORK_USER;
    const char *ip = has_own ? t->ip : a->info.ip;
    return ip == NULL ? "" : ip;
}

static void probe(struct agent *a, const struct check *x)
{
    const struct task *t = x->of->owner;
    const struct mu_check *m = &x->of->list.v[checks_index(x)];
    struct agent_effect *e = agent_emit(a, AGENT_FX_PROBE);
    memcpy(e->containerizer, t->containerizer, sizeof(e->containerizer));
    e->probe = (struct mu_probe){
        .token = x->token,
        .container_id = t->container_id,
        .check = checks_index(x),
        .protocol = m->protocol,
        .is_inside = m->is_inside,
        .is_listing = plug_is_listing(m),
        .pid = t->context.pid,
        .port = m->port,
        .target = mu_xstrdup(m->protocol == MU_CHECK_COMMAND ? m->command : m->path),
        .keep_response = m->keep_response,
        .timeout_ms = m->timeout_ms == 0 ? TIMEOUT_MS : m->timeout_ms,
    };
    (void)snprintf(e->probe.address, sizeof(e->probe.address), "%s", address_of(a, t, m));
}

void agent_probes_run_due(struct agent *a)
{
    for (struct check *x = checks_take_due(&a->plan, a->now.mono_ms); x != NULL;
         x = checks_take_due(&a->plan, a->now.mono_ms)) {
        probe(a, x);
    }
}

/* ---- results ---- */

static void log_health(struct agent *a, const struct task *t, const char *cause)
{
    struct check_health health = checks_health(&t->checks);
    if (health.is_good) {
        agent_log(a, MU_INFO, "task is healthy: task=%s", t->info->id.s);
    } else if (health.is_known) {
        agent_log(a, MU_INFO, "task is unhealthy: task=%s cause=%s", t->info->id.s,
                  cause == NULL ? "" : cause);
    }
}

/* Return true if the news needs a reliable update, which is journalled and acknowledged.
 * Frameworks that use Mesos' API get such an update for every failure and every new
 * result, except for failures in the grace period. */
static bool is_worth_an_update(const struct task *t,
                               enum check_news news,
                               const struct mu_check_result *r)
{
    bool is_mesos = (t->framework.capabilities & MU_CAP_MESOS) != 0;
    return news != CHECK_COUNTED || (is_mesos && r->is_known);
}

/* Return true if the agent must kill the task for its failed health checks. This applies
 * only to frameworks that use Mesos' API. The app scheduler kills its unhealthy tasks
 * itself. */
static bool
must_end(const struct task *t, const struct mu_check *m, const struct mu_check_result *r)
{
    return (t->framework.capabilities & MU_CAP_MESOS) != 0 &&
           m->purpose == MU_CHECK_HEALTH && m->max_failures > 0 &&
           r->failures >= m->max_failures;
}

struct task *agent_probes_on_probed(struct agent *a, const struct agent_event *ev)
{
    struct task *t = mu_omap_get(&a->containers, ev->probe->container_id.s);
    /* The task has ended while the check was running. */
    if (t == NULL) {
        return NULL;
    }
    enum check_news news = checks_probed(&t->checks, ev->probe, ev->outcome, a->now);
    if (news == CHECK_NOTHING_NEW) {
        return NULL;
    }
    const struct mu_check *m = &t->checks.list.v[ev->probe->check];
    const struct mu_check_result *r = &t->checks.results.v[ev->probe->check];
    const char *reason =
        m->purpose == MU_CHECK_HEALTH ? AGENT_REASON_HEALTH : AGENT_REASON_CHECK;
    const char *message = r->is_good ? NULL : r->cause;
    /* A minor change is sent only once and is not journalled. Its loss does no harm. */
    if (!is_worth_an_update(t, news, r)) {
        agent_update_tell(a, t, reason, message);
        return NULL;
    }
    if (news == CHECK_HEALTH) {
        log_health(a, t, message);
    }
    agent_update_add(a, t, MU_TASK_RUNNING, reason, message);
    t->is_unhealthy = must_end(t, m, r);
    return t->is_unhealthy ? t : NULL;
}

void agent_probes_on_set(struct agent *a, const struct mu_msg *m)
{
    struct task *t = agent_task_find(a, &m->framework_id, &m->task_id);
    if (t == NULL || t->terminal || t->phase == PHASE_CHOOSING || m->checks.count == 0) {
        return; /* the task has ended, or its TASK record is not journalled yet */
    }
    struct check_health before = checks_health(&t->checks);
    if (!mu_checks_equal(&t->checks.list, &m->checks)) {
        agent_probes_end(a, t);
        checks_set(&t->checks, &m->checks);
        t->has_own_checks = true; /* so that snapshots contain the new checks */
        mu_checks_copy(&agent_journal_add(a, AGENT_REC_CHECKS, t)->checks, &m->checks);
        if (t->phase == PHASE_RUNNING && !t->kill_asked) {
            agent_probes_begin(a, t);
        }
    }
    struct check_health after = checks_health(&t->checks);
    if (t->state == MU_TASK_RUNNING && checks_differ(before, after)) {
        agent_update_add(a, t, MU_TASK_RUNNING, AGENT_REASON_HEALTH, NULL);
    } else {
        /* The master sent the checks because it had no check results for the task. This
         * report shows the master that the agent has the checks. */
        agent_update_tell(a, t, AGENT_REASON_CHECK, NULL);
    }
}
