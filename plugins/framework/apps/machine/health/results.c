/* See results.h. */
#include "machine/health/results.h"

#include <stdlib.h>
#include <string.h>

#include "apps/check_left_out.h"
#include "base/alloc.h"
#include "domain/app/verdict.h"
#include "launch/env.h"
#include "machine/emit.h"
#include "machine/health/own_checks.h"
#include "machine/health/replacements.h"
#include "machine/machine.h"
#include "machine/states.h"
#include "machine/store/batch.h"
#include "machine/tasks/tasks.h"

/* Length limits for the strings in a check result. Agents limit these strings too. The
 * scheduler does not rely on the agents, because it stores the strings in the task's
 * record, and the registry refuses a record that is too large. */
#define CAUSE_MAX 1024u
#define TYPE_MAX 256u
#define BODY_MAX 8192u

static void cut(char *text, size_t max)
{
    size_t len = text != NULL ? strlen(text) : 0;
    if (len <= max) {
        return;
    }
    while (max > 0 && ((unsigned char)text[max] & 0xC0) == 0x80) {
        /* Do not cut in the middle of a UTF-8 character. */
        max--;
    }
    text[max] = '\0';
}

/* Results belong to the checks of the version that the task was launched from. */
static bool fits(const struct sched_task *t, const struct mu_check_results *r)
{
    return r->count == t->def->checks.count && t->def->version_ms == t->version_ms;
}

/* ---- what has changed ---- */

struct change {
    const struct mu_check *check;
    const struct mu_check_result *old, *now;
};

/* Marathon's rule for health_status_changed_event: a check without a result counts as not
 * alive. So the first success of a check causes an event, but a failure before the first
 * success does not. */
static bool has_turned(const struct change *c)
{
    return c->check->purpose == MU_CHECK_HEALTH && c->old->is_good != c->now->is_good &&
           !plug_check_is_left_out(c->now);
}

static bool has_failed_again(const struct change *c)
{
    bool is_news = c->now->failures > c->old->failures ||
                   c->now->last_failure_ms != c->old->last_failure_ms;
    return c->check->purpose == MU_CHECK_HEALTH && c->now->failures > 0 && is_news;
}

/* Does the change matter to verdict_of()? If only the failure count has changed, the
 * record need not be written. */
static bool is_worth_storing(const struct change *c)
{
    const struct mu_check_result *old = c->old, *now = c->now;
    return c->check->purpose != MU_CHECK_GENERAL &&
           (old->is_good != now->is_good || old->is_known != now->is_known ||
            plug_check_is_left_out(old) != plug_check_is_left_out(now) ||
            (old->first_success_ms == 0) != (now->first_success_ms == 0));
}

/* Emit events for the changes between old and t->results. Returns true if the task's
 * record must be written. */
static bool compare(struct scheduler *s,
                    struct sched_task *t,
                    const struct mu_check_results *old,
                    bool is_first)
{
    static const struct mu_check_result none;
    bool stores = false;
    for (size_t i = 0; i < t->results.count; i++) {
        const struct change c = {&t->def->checks.v[i],
                                 i < old->count ? &old->v[i] : &none, &t->results.v[i]};
        /* The first update after a failover repeats failures that the previous leader may
         * have announced already. */
        if (has_failed_again(&c) && !is_first) {
            emit_task_news(s, MU_EV_HEALTH_FAILED, t)->check = i;
            replacements_failed(s, t);
        }
        if (has_turned(&c)) {
            emit_task_news(s, MU_EV_HEALTH_CHANGED, t)->check = i;
        }
        if (plug_check_is_left_out(c.now) && !plug_check_is_left_out(c.old)) {
            emit_log(s, MU_WARN, "a check is left out: task=%s check=%zu cause=%s", t->id,
                     i, c.now->cause);
        }
        stores = stores || is_worth_storing(&c);
    }
    return stores;
}

/* Make `now` the results of t, which takes over their memory. Returns true if the task's
 * record must be written. */
static bool set_results(struct scheduler *s,
                        struct sched_task *t,
                        const struct mu_check_results *now,
                        bool is_first)
{
    struct mu_check_results old = t->results;
    struct verdict before = t->verdict;
    t->results = *now;
    for (size_t i = 0; i < t->results.count; i++) {
        cut(t->results.v[i].cause, CAUSE_MAX);
        cut(t->results.v[i].content_type, TYPE_MAX);
        cut(t->results.v[i].body, BODY_MAX);
    }
    t->verdict = listeners_verdict(t);
    bool stores = compare(s, t, &old, is_first) || t->results.count != old.count;
    if (t->verdict.health != before.health) {
        (void)emit_task_news(s, MU_EV_INSTANCE_HEALTH_CHANGED, t);
    }
    mu_check_results_release(&old);
    return stores;
}

bool results_take(struct scheduler *s,
                  struct sched_task *t,
                  const struct mu_task_status *status,
                  const struct mu_check_results *results,
                  bool is_first)
{
    const struct mu_check_results own = port_watch_take(s, t, results);
    bool is_known = own.count > 0;
    /* Ignore the results if the task does not run, or if they do not match the checks in
     * t->def. */
    if (t->state != MU_TASK_RUNNING || (is_known && !fits(t, &own))) {
        return false;
    }
    t->is_unchecked = !is_known && t->def->checks.count > 0;
    struct mu_check_results now = {0};
    if (is_known) {
        mu_check_results_copy(&now, &own);
    } else if (t->is_unchecked && s->cfg.has_remote_master &&
               t->def->version_ms == t->version_ms) {
        /* Begin with the results that are known, so that an instance stays healthy after
         * a failover until new results arrive. */
        mu_check_results_copy(&now, &t->results);
        on_mesos_take_status(t->def, status, &now);
    } /* else: nobody runs the checks */
    return set_results(s, t, &now, is_first);
}

void results_take_part(struct scheduler *s,
                       const struct mu_task_id *id,
                       enum check_runner runner,
                       const struct mu_check_results *part)
{
    struct sched_task *t = task_get(s, id->s);
    /* The report may have been on its way when the task ended or became unreachable. */
    if (t == NULL || t->phase != TASK_LAUNCHED || t->state != MU_TASK_RUNNING ||
        !t->is_unchecked) {
        return;
    }
    bool was_failing = t->verdict.is_failing;
    struct mu_check_results now = {0};
    mu_check_results_copy(&now, &t->results);
    on_mesos_take_report(t->def, runner, part, &now);
    bool stores = set_results(s, t, &now, false);
    if (stores) {
        store_task(s, t, false);
    }
    if (stores || was_failing != t->verdict.is_failing) {
        task_touch(s, t);
    }
}

void results_restore(struct sched_task *t)
{
    if (!fits(t, &t->results)) {
        mu_check_results_release(&t->results);
    }
    t->verdict = listeners_verdict(t);
}

/* ---- tasks without their checks ---- */

void results_ask(struct scheduler *s,
                 struct sched_task *t,
                 const struct mu_task_status *status)
{
    /* If the registry has lost the task's version, its checks are not known. */
    bool is_same_version = t->def->version_ms == t->version_ms;
    bool runs_without = t->is_unchecked && t->state == MU_TASK_RUNNING;
    /* An agent that can run pods also runs their checks. */
    bool is_pod = t->containers.count > 0;
    if (!runs_without) {
        task_stop_checks(s, t);
    }
    if (!runs_without || is_pod || t->kill != KILL_NONE || !is_same_version ||
        task_rare(t)->asked_in == s->subscriptions) {
        return;
    }
    task_edit_rare(t)->asked_in = s->subscriptions;
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_SET_CHECKS);
    m.agent_id = t->agent->id;
    m.task_id = task_id_of(t);
    own_checks_build(t, &m.checks);
    mu_check_results_copy(&m.results, &t->results);
    if (s->cfg.has_remote_master) {
        mu_auto_free uint16_t *host_ports = own_checks_host_ports(t);
        on_mesos_keep_own(t->def, host_ports, &m);
    }
    mu_msg_add_status(&m, status);
    m.statuses[0].wall_ms = t->started_ms;
    /* Marathon's rule: if a task has its own IP address, the checks connect to that
     * address. */
    bool has_address = t->def->network_mode == MU_APP_NET_CONTAINER && task_ip(t) != NULL;
    mu_msg_set_text(&m, has_address ? task_ip(t) : t->host->name);
    emit_send(s, &m);
}
