/* See strays.h. */
#include "machine/strays.h"

#include <ctype.h>
#include <stdio.h>

#include <muster/log.h>

#include "apps/app_of_task.h"
#include "machine/attempts.h"
#include "machine/effects.h"
#include "machine/runs.h"
#include "machine/store.h"

/* An agent that can reach a new leader finds it within this time. */
#define UNLISTED_AGENTS_MS 15000u
#define LOOK_AGAIN_MS 2000u
/* The master reports the tasks of an agent within this time after the agent's return. */
#define REPORTS_MS 500u

/* ---- adoption ---- */

static void note_host(void *arg, const void *row)
{
    mu_text_set(arg, ((const struct mu_agent_row *)row)->hostname);
}

static char *host_of(const struct jobs_machine *m, const char *agent_id)
{
    const struct jobs_lookups *l = &m->cfg.lookups;
    char *host = NULL;
    if (l->query_master != NULL) {
        /* Without a row, the agent's id stands for its host. */
        (void)l->query_master(l->arg, MU_Q_AGENTS, agent_id, note_host, (void *)&host);
        (void)l->query_master(l->arg, MU_Q_UNREACHABLE_AGENTS, agent_id, note_host,
                              (void *)&host);
    }
    return host != NULL ? host : mu_xstrdup(agent_id);
}

static bool is_due_id(const char *id)
{
    return strcmp(id + JOB_RUN_ID_LEN - strlen(JOBS_DUE_SUFFIX), JOBS_DUE_SUFFIX) == 0;
}

/* The run keeps its id, if the task names it and no other run has it or will get it. */
static void choose_run_id(struct jobs_machine *m,
                          const struct jobs_entry *e,
                          const char *task_id,
                          char out[JOB_RUN_ID_LEN + 1])
{
    const char *named = task_id + strlen(e->id) + 1;
    char last_due[JOB_RUN_ID_LEN + 1];
    size_t len = 0;
    for (; len < JOB_RUN_ID_LEN && isalnum((unsigned char)named[len]) != 0; len++) {
        out[len] = named[len];
    }
    out[len] = '\0';
    jobs_run_make_id(m, e, e->state.last_due_ms, JOBS_DUE_SUFFIX, last_due);
    if (len < JOB_RUN_ID_LEN || jobs_run_find(e, out) != NULL ||
        (is_due_id(out) && strcmp(out, last_due) > 0)) {
        jobs_run_make_id(m, e, m->now.wall_ms, NULL, out);
    }
}

static void
adopt_task(struct jobs_machine *m, struct jobs_entry *e, const struct mu_task_status *s)
{
    char id[JOB_RUN_ID_LEN + 1];
    choose_run_id(m, e, s->task_id.s, id);
    const struct jobs_attempt attempt = {
        .task_id = mu_xstrdup(s->task_id.s),
        .agent_id = mu_xstrdup(s->agent_id.s),
        .host = host_of(m, s->agent_id.s),
        .state = s->state,
        .launched_ms = m->now.wall_ms,
        .started_ms = s->state == MU_TASK_RUNNING ? m->now.wall_ms : 0,
        .has_arrived = true,
    };
    struct jobs_run_record rec = {
        .state = JOB_RUN_ACTIVE,
        .cause = is_due_id(id) ? JOB_BY_SCHEDULE : JOB_BY_HAND,
        .order = ++m->order,
        .version_ms = e->def->version_ms,
        .created_ms = m->now.wall_ms,
        .is_adopted = true,
        .attempts = 1,
        .tasks = mu_xmemdup(&attempt, sizeof(attempt)),
        .task_count = 1,
    };
    struct jobs_run *r = jobs_run_add(m, e, id, &rec, e->def);
    r->live->is_from_backup = true;
    jobs_emit_log(m, MU_WARN, "adopted a task without a run: job=%s run=%s task=%s",
                  e->id, id, s->task_id.s);
    jobs_store_run(m, r);
    jobs_attempt_launched(m, r);
    jobs_run_set_expiry(m, e);
    mu_auto_free char *reason = mu_xasprintf(
        "Run %s was still active, and the concurrencyPolicy allows no overlap.", id);
    mu_list_each_safe (struct jobs_run, other, &e->active, link) {
        if (other->live->phase != JOBS_LAUNCHED && jobs_run_is_exclusive(other)) {
            jobs_attempt_stop(m, other, JOBS_STOP_REPLACED, reason);
        }
    }
}

static bool has_had_task(const struct jobs_entry *e, const char *task_id)
{
    const struct mu_list *lists[] = {&e->active, &e->history};
    for (size_t i = 0; i < MU_COUNT_OF(lists); i++) {
        mu_list_each (const struct jobs_run, r, lists[i], link) {
            for (size_t k = 0; k < r->rec.task_count; k++) {
                if (strcmp(r->rec.tasks[k].task_id, task_id) == 0) {
                    return true;
                }
            }
        }
    }
    return false;
}

void jobs_strays_on_update(struct jobs_machine *m, const struct mu_task_status *s)
{
    const char *task_id = s->task_id.s;
    if (mu_map_get(&m->tasks, task_id) != NULL || s->state == MU_TASK_UNKNOWN) {
        return;
    }
    free(mu_map_remove(&m->strays, task_id));
    if (mu_task_state_is_terminal(s->state)) {
        (void)mu_map_remove(&m->abandoned, task_id);
        return;
    }
    struct plug_app_id job;
    bool is_of_job = plug_job_of_task(task_id, &job);
    struct jobs_entry *e = is_of_job ? mu_omap_get(&m->entries, job.s) : NULL;
    /* The master also reports the tasks of a scheduler whose store was lost. */
    bool is_inherited = !MU_ID_EMPTY(s->framework_id) &&
                        strcmp(s->framework_id.s, m->framework_id.s) != 0;
    bool is_spared = (m->spares_strays || is_inherited) &&
                     mu_map_get(&m->abandoned, task_id) == NULL &&
                     (e == NULL || !has_had_task(e, task_id));
    if (is_spared && e != NULL) {
        adopt_task(m, e, s);
    } else if (is_spared && is_of_job) {
        mu_map_put(&m->strays, task_id, mu_xmemdup(s, sizeof(*s)));
    } else if (!is_spared && s->state != MU_TASK_UNREACHABLE) {
        jobs_emit_log(m, MU_INFO, "killing a task without a run: task=%s", task_id);
        jobs_attempt_kill_stray(m, task_id, s->agent_id.s);
    }
}

void jobs_strays_adopt(struct jobs_machine *m, struct jobs_entry *e)
{
    mu_map_foreach_safe (stray, &m->strays) {
        struct mu_task_status *s = stray->value;
        struct plug_app_id job;
        if (plug_job_of_task(s->task_id.s, &job) && strcmp(job.s, e->id) == 0) {
            adopt_task(m, e, s);
            free(mu_map_remove(&m->strays, s->task_id.s));
        }
    }
}

/* ---- doubt ---- */

struct roll_call {
    struct jobs_machine *m;
    size_t new_agents, old_agents;
};

static void note_agent(void *arg, const void *row)
{
    struct roll_call *c = arg;
    const struct mu_agent_row *a = row;
    if (a->registered_ms == 0) {
        (void)snprintf(c->m->unheard_host, sizeof(c->m->unheard_host), "%s",
                       a->hostname != NULL ? a->hostname : a->id);
    }
    c->old_agents += a->reregistered_ms != 0;
    c->new_agents += a->reregistered_ms == 0;
}

static bool are_all_heard(struct jobs_machine *m)
{
    const struct jobs_lookups *l = &m->cfg.lookups;
    bool is_restored = m->doubt == JOBS_STORE_WAS_RESTORED;
    struct roll_call c = {.m = m};
    m->unheard_host[0] = '\0';
    (void)l->query_master(l->arg, MU_Q_AGENTS, NULL, note_agent, &c); /* it is local */
    /* Most empty stores have never had a job. A dead host must not hold up the first. */
    if (is_restored) {
        (void)l->query_master(l->arg, MU_Q_UNREACHABLE_AGENTS, NULL, note_agent, &c);
    }
    bool is_new_cluster = !is_restored && c.new_agents > 0 && c.old_agents == 0;
    return m->unheard_host[0] == '\0' &&
           (is_new_cluster ||
            m->now.mono_ms >= jobs_later(m->loaded_at.mono_ms, UNLISTED_AGENTS_MS));
}

uint64_t jobs_strays_deadline_ms(const struct jobs_machine *m)
{
    return m->doubt != JOBS_SURE && m->link == JOBS_SUBSCRIBED ? m->doubt_at_ms
                                                               : MU_NEVER_MS;
}

void jobs_strays_settle(struct jobs_machine *m)
{
    if (jobs_strays_deadline_ms(m) > m->now.mono_ms) {
        return;
    }
    if (m->has_heard_all) {
        m->doubt = JOBS_SURE;
        jobs_store_framework(m);
        return;
    }
    bool had_unheard = m->unheard_host[0] != '\0';
    m->has_heard_all = are_all_heard(m);
    if (m->unheard_host[0] != '\0' && !had_unheard) {
        jobs_emit_log(m, MU_INFO, "jobs that must not overlap wait for an agent: host=%s",
                      m->unheard_host);
    }
    m->doubt_at_ms =
        jobs_later(m->now.mono_ms, m->has_heard_all ? REPORTS_MS : LOOK_AGAIN_MS);
}

void jobs_strays_clear(struct jobs_machine *m)
{
    mu_map_foreach (e, &m->strays) {
        free(e->value);
    }
    mu_map_release(&m->strays);
    mu_map_release(&m->abandoned);
    m->doubt = JOBS_SURE;
    m->doubt_at_ms = 0;
    m->unheard_host[0] = '\0';
}
