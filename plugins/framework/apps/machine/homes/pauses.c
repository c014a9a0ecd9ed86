/* See pauses.h. */
#include "machine/homes/pauses.h"

#include <string.h>

#include "apps/app_borrows.h"
#include "jobs/calls.h"
#include "machine/deployments/handover.h"
#include "machine/emit.h"
#include "machine/homes/lending.h"
#include "machine/homes/resources.h"
#include "machine/machine.h"
#include "machine/tasks/kills.h"

/* Return a task of an app that may use the volumes of h, or NULL. */
static struct sched_task *
find_user(const struct scheduler *s, const struct sched_home *h, bool skips_killed)
{
    const struct sched_agent *agent = agents_get(s, &h->agent_id);
    if (h->task != NULL && (!skips_killed || h->task->kill == KILL_NONE)) {
        return h->task;
    }
    if (agent == NULL) {
        return NULL;
    }
    mu_list_each (struct sched_task, t, &agent->tasks, on_agent) {
        if (t->phase != TASK_ENDED && (!skips_killed || t->kill == KILL_NONE) &&
            plug_borrows_from(t->def, h->app_id, NULL)) {
            return t;
        }
    }
    return NULL;
}

struct user_search {
    const char *home_id;
    bool is_found;
};

static void on_agent_task(void *arg, const void *row)
{
    struct user_search *u = arg;
    const struct mu_task_info *t = ((const struct mu_task_row *)row)->info;
    u->is_found = u->is_found || home_is_in(&t->resources, u->home_id);
    for (size_t i = 0; i < t->borrowed_volumes.count; i++) {
        u->is_found =
            u->is_found || strstr(t->borrowed_volumes.v[i].value, u->home_id) != NULL;
    }
}

static bool may_be_in_use(const struct scheduler *s, const struct sched_home *h)
{
    const struct known_host *host = mu_omap_get(&s->hosts.all, h->agent_id.s);
    /* An agent that is away may run tasks that all schedulers have given up. */
    if (host == NULL || (host->state & MU_HOST_IS_CONNECTED) == 0 ||
        find_user(s, h, false) != NULL) {
        return true;
    }
    /* Only the master knows orphans, and the volumes of runs that an earlier leader has
     * launched. Only the job scheduler knows the launches that it is storing. */
    struct user_search u = {h->id.s, false};
    void *instance = NULL;
    const struct job_calls *jobs =
        s->cfg.find_jobs != NULL ? s->cfg.find_jobs(s->cfg.explain_arg, &instance) : NULL;
    return s->cfg.query_master(s->cfg.explain_arg, MU_Q_AGENT_TASKS, h->agent_id.s,
                               on_agent_task, &u) < 0 ||
           u.is_found || (jobs != NULL && jobs->uses_home(instance, h->id.s));
}

uint64_t pauses_quiet(const struct scheduler *s, const struct sched_home *h)
{
    return h->pause.quiet != 0 && h->state != HOME_GIVEN_UP &&
                   (h->is_missing || !may_be_in_use(s, h))
               ? h->pause.quiet
               : 0;
}

void pauses_end(struct scheduler *s, struct sched_home *h)
{
    if (h->pause.token != NULL && h->state != HOME_GIVEN_UP) {
        emit_log(s, MU_INFO, "volumes are not held any more: app=%s host=%s", h->app_id,
                 h->host);
        lending_wake(s, h);
        s->demand.new_work = true;
    }
    mu_text_set(&h->pause.token, NULL);
    mu_text_set(&h->pause.phrase, NULL);
    h->pause.quiet = 0;
    timer_set(s, &h->pause.timer, MU_NEVER_MS);
}

int pauses_command(struct scheduler *s,
                   const struct mu_strings *ids,
                   uint64_t hold_ms,
                   struct mu_error *err)
{
    if (ids->count != 4 && ids->count != 5) {
        return mu_fail(err, MU_E_INVALID,
                       "A hold needs an app, a home, a token and a phrase.");
    }
    if (s->cfg.has_remote_master || s->cfg.query_master == NULL) {
        return mu_fail(err, MU_E_INVALID,
                       "Only the app scheduler in a master's process can hold volumes.");
    }
    const char *token = ids->v[2], *phrase = ids->v[3];
    struct sched_home *h = home_of_row(s, ids->v[0], ids->v[1]);
    if (h == NULL) {
        return hold_ms == 0 ? 0
                            : mu_fail(err, MU_E_NOT_FOUND, "%s has no instance %s.",
                                      ids->v[0], ids->v[1]);
    }
    if (h->pause.token != NULL && strcmp(h->pause.token, token) != 0) {
        return mu_fail(err, MU_E_CONFLICT,
                       "The instance of %s on %s already waits for %s.", h->app_id,
                       h->host, h->pause.phrase);
    }
    if (hold_ms == 0) {
        pauses_end(s, h);
        return 0;
    }
    if (h->pause.token == NULL) {
        emit_log(s, MU_INFO,
                 "volumes are held, so their tasks stop: app=%s host=%s reason=%s",
                 h->app_id, h->host, phrase);
    }
    mu_text_set(&h->pause.token, token);
    mu_text_set(&h->pause.phrase, phrase);
    timer_set(s, &h->pause.timer, later_ms(s->now.mono_ms, hold_ms));
    /* A fifth id marks planned work. Each renewal asks whether the turn has come. */
    if (ids->count == 5 && h->task != NULL && h->task->kill == KILL_NONE &&
        !handover_may_stop(s, h->task)) {
        h->pause.quiet = 0;
        return 0;
    }
    /* A renewal finds the orphans that their apps have adopted meanwhile. */
    for (struct sched_task *t; (t = find_user(s, h, true)) != NULL;) {
        task_kill(s, t, false);
        h->pause.quiet = 0;
    }
    if (h->pause.quiet == 0) {
        /* The clock keeps the values of different leaders apart. */
        uint64_t now_ms = (uint64_t)s->now.wall_ms, *last = &s->homes.last_quiet;
        h->pause.quiet = *last = now_ms > *last ? now_ms : *last + 1;
    }
    return 0;
}
