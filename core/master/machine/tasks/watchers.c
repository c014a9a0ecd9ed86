/* See watchers.h. */
#include "master/machine/tasks/watchers.h"

#include <string.h>

#include "base/alloc.h"
#include "base/hash.h"
#include "domain/app/verdict.h"
#include "master/machine/effects.h"
#include "master/machine/number_key.h"
#include "master/machine/tasks/descriptions.h"
#include "master/machine/tasks/history.h"
#include "master/machine/timers.h"

/* ---- holds ---- */

/* An agent ends all tasks of a group when it has killed one. Returns the live task of the
 * group of t that follows `at`, or the first for NULL. Other tasks are a group of one. */
static struct master_task *next_member(const struct master_task *t,
                                       const struct master_task *at)
{
    const struct mu_task_info *info = t->model->info;
    bool is_group = info->executor != NULL && info->executor->type == MU_EXECUTOR_GROUP;
    if (!is_group || MU_ID_EMPTY(info->group)) {
        return at == NULL ? (struct master_task *)(uintptr_t)t : NULL;
    }
    const struct mu_list *all = &t->agent->tasks;
    for (struct mu_list *n = at ? at->on_agent.next : all->next; n != all; n = n->next) {
        struct master_task *x = mu_list_entry(n, struct master_task, on_agent);
        if (strcmp(x->model->info->group.s, info->group.s) == 0) {
            return x;
        }
    }
    return NULL;
}

struct master_hold *master_hold_find(const struct master *m, const struct master_task *t)
{
    return t->is_held ? mu_map_get(&m->leadership->holds, number_key(t->number).s) : NULL;
}

void master_hold_review(struct master *m, struct master_task *t)
{
    for (struct master_task *x = NULL; t->is_held && (x = next_member(t, x)) != NULL;) {
        if (x->is_held) {
            master_timer_set(m, &master_hold_find(m, x)->timer, TIMER_HOLD, 0);
        }
    }
}

const char *master_hold_phrase(const struct master *m, const struct master_task *t)
{
    const char *found = NULL;
    for (struct master_task *x = NULL; t->is_held && (x = next_member(t, x)) != NULL;) {
        found =
            x->is_held ? holders_phrase(&master_hold_find(m, x)->holders, found) : found;
    }
    return found;
}

void master_hold_end(struct master *m, struct master_task *t)
{
    struct master_hold *h = master_hold_find(m, t);
    if (h != NULL) {
        master_timer_stop(m, &h->timer);
        holders_release(&h->holders);
        free(mu_map_remove(&m->leadership->holds, number_key(t->number).s));
        t->is_held = false;
    }
}

void master_hold_kill(struct master *m,
                      const struct mu_task_watcher *w,
                      const char *framework_id,
                      const char *task_id,
                      const char *waiting_for)
{
    const struct master_framework *f =
        m->leadership ? mu_map_get(&m->leadership->frameworks, framework_id) : NULL;
    struct master_task *t = f != NULL ? mu_map_get(&f->tasks, task_id) : NULL;
    if (t != NULL && t->is_held) {
        holders_set(&master_hold_find(m, t)->holders, m->cfg.watchers, w, waiting_for);
        master_hold_review(m, t);
    }
}

/* ---- what the watchers are told ---- */

static enum mu_fitness fitness_of(const struct master_task *t)
{
    /* TASK_LOST is only a guess while the agent is unreachable. */
    bool is_guess = t->is_unreachable && t->state == MU_TASK_LOST;
    if (t->is_completed || (mu_task_state_is_terminal(t->state) && !is_guess)) {
        return MU_ENDED;
    }
    if (t->is_doomed || t->state != MU_TASK_RUNNING) {
        return t->is_doomed ? MU_DOOMED : MU_UNFIT;
    }
    const struct mu_task_info *info = t->model->info;
    const struct master_note *n = t->note_count > 0 ? &t->notes[t->note_count - 1] : NULL;
    const struct mu_checks *checks = master_task_checks(t, info);
    return verdict_fitness(checks, &t->results,
                           n != NULL && n->has_healthy ? &(bool){n->healthy} : NULL);
}

static const char *ip_of(const struct master_task *t)
{
    const char *ip = "";
    for (size_t i = t->note_count; i > 0 && ip[0] == '\0'; i--) {
        ip = master_note_ip(&t->notes[i - 1]);
    }
    return t->agent->info.ip != NULL && strcmp(ip, t->agent->info.ip) == 0 ? "" : ip;
}

/* The effect of a row has no `news`. */
void master_watch_row(struct master *m, bool is_agent, const char *id)
{
    if (m->cfg.watchers->count > 0) {
        struct master_effect *fx = master_effect(m, MASTER_FX_WATCH);
        fx->status = is_agent;
        fx->text = mu_xstrdup(id);
    }
}

/* Store what the watchers know of t. Returns true if that has changed. */
static bool remember(struct master_task *t)
{
    const char *ip = ip_of(t);
    uint32_t told = mu_crc32c(1 + fitness_of(t), ip, strlen(ip));
    bool is_news = told != t->told && !t->is_told_end;
    t->told = told;
    t->is_told_end = t->is_told_end || fitness_of(t) == MU_ENDED;
    return is_news;
}

void master_watch_task(struct master *m, struct master_task *t)
{
    t->is_doomed = t->is_doomed || t->state == MU_TASK_KILLING;
    if (t->is_held && fitness_of(t) == MU_ENDED) {
        /* The task has ended before its kill, so the agent may let its group run on. */
        for (struct master_task *x = NULL; (x = next_member(t, x)) != NULL;) {
            x->kill_asked = x->kill_asked || t->kill_asked;
        }
        master_hold_review(m, t);
        master_hold_end(m, t);
    }
    if (watchers_want_tasks(m->cfg.watchers) && remember(t)) {
        struct master_effect *fx = master_effect(m, MASTER_FX_WATCH);
        fx->news = MU_NEW(struct master_news);
        fx->news->task = master_task_describe(t);
        fx->status = (int)fitness_of(t);
        fx->token = t->number;
        fx->text = mu_xstrdup(ip_of(t));
    }
}

void master_task_doom(struct master *m, struct master_task *t, bool may_hold)
{
    may_hold = may_hold && watchers_want_tasks(m->cfg.watchers);
    for (struct master_task *x = NULL; (x = next_member(t, x)) != NULL;) {
        if (may_hold && !x->is_doomed && fitness_of(x) != MU_ENDED) {
            struct master_hold *h = MU_NEW(struct master_hold);
            *h = (struct master_hold){.task = x, .began_ms = m->now.mono_ms};
            master_timer_init(&h->timer, h);
            master_timer_set(m, &h->timer, TIMER_HOLD, 0);
            (void)mu_map_add(&m->leadership->holds, number_key(x->number).s, h);
            x->is_held = true;
        }
        x->is_doomed = true;
        master_watch_task(m, x);
    }
}

/* ---- between two steps ---- */

void master_watch_tell(struct master *m, const struct master_effect *fx)
{
    if (fx->news == NULL) {
        watchers_tell_row(m->cfg.watchers, fx->status != 0, fx->text);
        return;
    }
    bool may_hold = fx->status == MU_DOOMED && m->leadership != NULL;
    struct master_hold *h =
        may_hold ? mu_map_get(&m->leadership->holds, number_key(fx->token).s) : NULL;
    const struct mu_task_event ev = {sizeof(ev), (uint32_t)fx->status, fx->news->task,
                                     fx->text};
    watchers_tell_task(m->cfg.watchers, &ev, h != NULL ? &h->holders : NULL);
}

void master_watch_leading(struct master *m)
{
    if (m->is_told_leading != (m->mode == MASTER_LEADING)) {
        m->is_told_leading = !m->is_told_leading;
        watchers_tell_leading(m->cfg.watchers, m->is_told_leading);
    }
}

bool master_watch_replay(struct master *m,
                         const struct mu_task_watcher *w,
                         size_t max,
                         struct mu_report_place *place)
{
    if (m->mode != MASTER_LEADING || w->task == NULL ||
        m->leadership->agents.count == 0) {
        return false;
    }
    /* If the agent whose turn it is has gone, the walk begins again. */
    const struct mu_map_entry *e = mu_map_find(&m->leadership->agents, place->agent.s);
    place->task = e != NULL ? place->task : 0;
    e = e != NULL ? e : m->leadership->agents.first;
    struct master_agent *a = e->value;
    /* The numbers of the tasks grow along the list. */
    mu_list_each (struct master_task, t, &a->tasks, on_agent) {
        if (t->number < place->task) {
            continue;
        }
        if (max-- == 0) {
            *place = (struct mu_report_place){a->info.id, t->number};
            return true;
        }
        (void)remember(t);
        if (!t->is_told_end) {
            const struct mu_task_event ev = {sizeof(ev), fitness_of(t),
                                             master_task_describe(t), ip_of(t)};
            (void)w->task(w->arg, &ev);
            mu_task_info_unref(ev.info);
        }
    }
    if (e->next != NULL) {
        const struct master_agent *next = e->next->value;
        *place = (struct mu_report_place){.agent = next->info.id};
    }
    return e->next != NULL;
}
