/* See waiting.h. */
#include "machine/waiting.h"

#include <inttypes.h>

#include <muster/buf.h>
#include <muster/time.h>

#include "launch/drained.h"
#include "launch/quota.h"

#define PARENTS_NAMED 10u
#define CLOCK_BEHIND_MS 60000

static void note_host_state(void *arg, const void *row)
{
    const struct mu_agent_row *a = row;
    *(const char **)arg = !a->connected                   ? "its agent is away"
                          : a->silence != MU_SILENCE_NONE ? "it does not respond"
                          : a->drain != MU_DRAIN_NONE     ? "it is drained"
                                                          : NULL;
}

/* Return why the only host of a run makes no offers, or NULL. */
static const char *why_host_is_out(const struct jobs_machine *m, const char *agent_id)
{
    const struct jobs_lookups *look = &m->cfg.lookups;
    const char *why = "it is unreachable"; /* the view leaves such agents out */
    return look->query_master != NULL && agent_id[0] != '\0' &&
                   look->query_master(look->arg, MU_Q_AGENTS, agent_id, note_host_state,
                                      (void *)&why) >= 0
               ? why
               : NULL;
}

static char *wait_for_offer(const struct jobs_machine *m,
                            const struct jobs_live *l,
                            struct quota_detail *out_quota)
{
    if (m->link != JOBS_SUBSCRIBED) {
        return m->link_error != NULL
                   ? mu_xasprintf("The run waits for the master, which has refused the "
                                  "job scheduler: %s.",
                                  m->link_error)
                   : mu_xstrdup("The run waits for the connection to the master.");
    }
    const char *host = l->launch.host != NULL ? l->launch.host : l->launch.agent_id.s;
    bool is_tied = !MU_ID_EMPTY(l->launch.agent_id);
    MU_AUTO_BUF(drain, 1024);
    const struct drained_question about_drains = {
        .agent_id = is_tied ? l->launch.agent_id.s : NULL,
        .now_ms = m->now.mono_ms,
        .query_master = m->cfg.lookups.query_master,
        .query_arg = m->cfg.lookups.arg,
    };
    bool has_drain = drained_explain(m->drained, &about_drains, ", and ", &drain);
    if (has_drain && is_tied) {
        return mu_xasprintf("The run waits for the host of its volumes%s.",
                            mu_buf_str(&drain));
    }
    const char *why = why_host_is_out(m, l->launch.agent_id.s);
    if (why != NULL) {
        return mu_xasprintf("The run waits for %s, which has the volumes, but %s.", host,
                            why);
    }
    MU_AUTO_BUF(quota, 1024);
    const struct quota_question question = {
        .app = l->launch.app,
        .role = l->need->role->name,
        .subject = "a run",
        .now_ms = m->now.mono_ms,
        .query_master = m->cfg.lookups.query_master,
        .query_arg = m->cfg.lookups.arg,
    };
    if (quota_explain(m->quotas, &question, &quota, out_quota)) {
        return mu_xasprintf("The run waits for quota: %s.", mu_buf_str(&quota));
    }
    if (l->need->refusal[0] != '\0') {
        return mu_xasprintf("The run waits for a host that can take it: %s%s.",
                            l->need->refusal, mu_buf_str(&drain));
    }
    if (has_drain) {
        return mu_xasprintf("The run waits for a host%s.", mu_buf_str(&drain));
    }
    if (is_tied) {
        return mu_xasprintf(
            "The run waits for free capacity on %s, which has the volumes.", host);
    }
    return mu_xstrdup("The run waits for a host. If this lasts, the hosts are full or "
                      "take no tasks ('muster node list' shows them).");
}

static char *wait_for_delay(const struct jobs_machine *m, const struct jobs_run *r)
{
    const struct jobs_live *l = r->live;
    if (l->refusal != NULL) {
        return mu_xasprintf("The run waits for another launch, because the last one was "
                            "refused: %s.",
                            l->refusal);
    }
    char at[MU_TIME_TEXT];
    uint64_t left_ms = l->ready_ms > m->now.mono_ms ? l->ready_ms - m->now.mono_ms : 0;
    mu_time_format(m->now.wall_ms + (int64_t)jobs_earlier_of(left_ms, INT64_MAX / 2), at);
    return mu_xasprintf("The run waits until %.19sZ for attempt %" PRIu32 ".", at,
                        r->rec.attempts + 1);
}

static char *wait_for_agents(const struct jobs_machine *m)
{
    if (m->unheard_host[0] == '\0') {
        return mu_xstrdup("The run waits a few seconds for the agents, which may have a "
                          "run of this job that the masters do not know.");
    }
    return mu_xasprintf(
        "The run waits for %s, which may have a run of this job that %s. If that host "
        "is down for good, 'muster node remove' ends the wait. 'muster job start' does "
        "not wait.",
        m->unheard_host,
        m->doubt == JOBS_STORE_WAS_RESTORED ? "is newer than the restored backup"
                                            : "the masters do not know");
}

static char *wait_for_task(const struct jobs_run *r)
{
    const struct jobs_attempt *a = jobs_last_attempt(r);
    if (a->state == MU_TASK_UNREACHABLE) {
        return mu_xasprintf("The run waits for %s, which is unreachable. Its task may "
                            "still run there. 'muster job stop --force' ends the run.",
                            a->host);
    }
    if (r->rec.reason != NULL) {
        return mu_xasprintf("The run waits for its task on %s to stop.", a->host);
    }
    if (a->started_ms == 0) {
        return mu_xasprintf("The run waits for its task to start on %s%s%s.", a->host,
                            a->message != NULL ? ": " : "",
                            a->message != NULL ? a->message : "");
    }
    return NULL;
}

char *jobs_waiting_of_run(const struct jobs_machine *m,
                          const struct jobs_run *r,
                          struct quota_detail *out_quota)
{
    const struct jobs_live *l = r->live;
    if (l == NULL) {
        return NULL;
    }
    if (m->store_fault != NULL && l->phase != JOBS_LAUNCHED) {
        return mu_xasprintf("The run waits for the registry: %s.", m->store_fault);
    }
    switch ((enum jobs_phase)l->phase) {
    case JOBS_WAITS_TURN:
        return mu_xasprintf("The run waits for run %s, which it replaces, to stop.",
                            jobs_first_active(r->entry)->id);
    case JOBS_WAITS_AGENTS:
        return wait_for_agents(m);
    case JOBS_WAITS_DELAY:
        return wait_for_delay(m, r);
    case JOBS_WAITS_LOOKUP:
        return mu_xstrdup(l->launch.waits_for);
    case JOBS_WAITS_OFFER:
        return wait_for_offer(m, l, out_quota);
    case JOBS_STORING:
    case JOBS_LAUNCHED:
        return wait_for_task(r);
    case JOBS_NEW:
        break;
    }
    return NULL;
}

enum job_wait jobs_wait_of_run(const struct jobs_machine *m, const struct jobs_run *r)
{
    bool has_task =
        r->live != NULL && (r->live->phase == JOBS_LAUNCHED ||
                            (r->live->phase == JOBS_STORING && m->store_fault == NULL));
    if (!has_task || jobs_last_attempt(r)->state == MU_TASK_UNREACHABLE) {
        return JOB_WAITS_OTHER;
    }
    return r->rec.reason != NULL                   ? JOB_WAITS_STOP
           : jobs_last_attempt(r)->started_ms == 0 ? JOB_WAITS_START
                                                   : JOB_WAITS_OTHER;
}

bool jobs_parent_is_done(const struct jobs_entry *child, const struct jobs_entry *parent)
{
    return parent != NULL && parent->state.success_order > child->state.created_order &&
           parent->state.success_order > child->state.trigger_order;
}

static char *wait_for_parents(const struct jobs_machine *m, const struct jobs_entry *e)
{
    const struct mu_strings *parents = &e->def->dependencies;
    MU_AUTO_BUF(names, (size_t)PARENTS_NAMED * (JOB_ID_MAX + 8));
    size_t count = 0;
    for (size_t i = 0; i < parents->count; i++) {
        if (!jobs_parent_is_done(e, mu_omap_get(&m->entries, parents->v[i])) &&
            count++ < PARENTS_NAMED) {
            (void)mu_buf_printf(&names, "%s%s", count > 1 ? ", " : "", parents->v[i]);
        }
    }
    if (count == 0) {
        return mu_xstrdup("The job waits for one of its active runs to finish.");
    }
    return mu_xasprintf("The job waits for the next success of %s%s.", mu_buf_str(&names),
                        count > PARENTS_NAMED ? " and others" : "");
}

char *jobs_waiting_of_job(const struct jobs_machine *m,
                          const struct jobs_entry *e,
                          uint32_t *out_wait)
{
    *out_wait = JOB_WAITS_OTHER;
    if (e->fault != NULL) {
        *out_wait = JOB_WAITS_SCHEDULE;
        return mu_xasprintf("The job waits until the leader can read its schedule: %s",
                            e->fault);
    }
    if (e->next_wall_ms != 0 && m->store_fault != NULL) {
        return mu_xasprintf("The job waits for the registry: %s.", m->store_fault);
    }
    if (e->next_wall_ms != 0 && e->state.last_due_ms > m->now.wall_ms + CLOCK_BEHIND_MS) {
        char at[MU_TIME_TEXT];
        *out_wait = JOB_WAITS_SCHEDULE;
        mu_time_format(e->state.last_due_ms, at);
        return mu_xasprintf("The job waits until the clock has passed %.19sZ again, "
                            "because no due time runs twice. To begin anew, delete the "
                            "job and create it again.",
                            at);
    }
    return e->def->dependencies.count > 0 ? wait_for_parents(m, e) : NULL;
}
