/* See reports.h. */
#include "machine/orphans/reports.h"

#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "base/vec.h"
#include "machine/apps/apps.h"
#include "machine/emit.h"
#include "machine/homes/missing.h"
#include "machine/homes/resources.h"
#include "machine/homes/settle.h"
#include "machine/homes/single.h"
#include "machine/machine.h"
#include "machine/orphans/delete.h"
#include "machine/orphans/ended.h"
#include "machine/orphans/likeness.h"
#include "machine/orphans/wait.h"
#include "machine/roles.h"
#include "machine/store/batch.h"
#include "machine/tasks/containers.h"
#include "machine/tasks/tasks.h"

/* Let the app decide again what it adopts. */
static void mark_app(struct scheduler *s, const char *app_id, bool has_lost_one)
{
    struct sched_app *a = app_get(s, app_id);
    if (a != NULL) {
        app_mark_dirty(s, a);
        /* The app's launches may have waited for the orphan that is gone. */
        s->demand.new_work = s->demand.new_work || (has_lost_one && a->launch.is_ready);
    }
}

static void take_info(struct orphan_host *h,
                      const char *hostname,
                      const char *ip,
                      const struct mu_pairs *attributes)
{
    mu_text_set(&h->info.hostname, hostname);
    mu_text_set(&h->info.ip, ip);
    mu_pairs_copy(&h->info.attributes, attributes);
}

/* Return the orphan with this id, which is now on host h. It may have been on another
 * host before, because an agent that gets a new id keeps its volumes. */
static struct orphan *find_or_add(struct scheduler *s,
                                  struct orphan_host *h,
                                  const char *app_id,
                                  const char *id,
                                  bool is_home)
{
    struct orphan *o = orphan_get(s, id);
    if (o != NULL && o->host == h && o->is_home == is_home) {
        return o;
    }
    if (o != NULL) {
        struct orphan_host *before = o->host;
        orphan_free(s, o);
        if (before != h) {
            orphan_host_free_if_idle(s, before);
        }
    }
    emit_log(s, MU_WARN,
             is_home
                 ? "found volumes that the registry does not know: id=%s app=%s host=%s"
                 : "found a task that the registry does not know: id=%s app=%s host=%s",
             id, app_id, orphan_host_name(h));
    /* The agents that follow may have orphans too. end_report() takes a home with a
     * tombstone out of the table again. */
    if (!ended_has(s, id)) {
        orphans_note_return(s);
    }
    return orphan_add(s, h, app_id, id, is_home);
}

/* A report replaces the homes or the tasks of h. Empty them first, so that end_report()
 * finds those that the report has not named. */
static void begin_report(struct orphan_host *h, bool of_homes)
{
    mu_list_each (struct orphan, o, &h->orphans, on_host) {
        if (o->is_home == of_homes) {
            orphan_release_parts(o);
        }
    }
}

static void end_report(struct scheduler *s, struct orphan_host *h, bool of_homes)
{
    mu_list_each_safe (struct orphan, o, &h->orphans, on_host) {
        bool is_gone =
            o->is_home == of_homes && o->resources.count == 0 && o->parts.count == 0;
        bool is_ended = !is_gone && o->is_home && ended_has(s, o->id);
        /* A home that has lost its volumes holds no launch back either. */
        mark_app(s, o->app_id,
                 is_gone || is_ended ||
                     (o->is_home && !orphan_has_volumes(o) && !s->cfg.has_remote_master));
        if (is_ended) {
            orphan_give_up_home(s, o);
        }
        if (is_gone || is_ended) {
            orphan_free(s, o);
        }
    }
    mu_list_foreach (n, &h->orphans) {
        struct orphan *home = orphan_home_of(s, mu_list_entry(n, struct orphan, on_host));
        if (home != NULL) {
            home->is_used = true;
        }
    }
    orphan_host_free_if_idle(s, h);
}

static void add_resources(struct orphan *o, const struct mu_resources *more)
{
    if (mu_resources_add(&o->resources, more, NULL) < 0) {
        return; /* the orphan then matches no definition, and stays in the list */
    }
}

/* ---- homes ---- */

static bool is_of_another(const struct mu_msg *report, const struct home_label *label)
{
    for (size_t i = 0; i < report->framework_count; i++) {
        if (strcmp(report->frameworks[i].id.s, label->framework_id.s) == 0) {
            return true;
        }
    }
    return false;
}

/* A launch updates the name too, but holders and idle homes have no launches. */
static void follow_host_name(struct scheduler *s,
                             struct sched_home *home,
                             const struct mu_agent_info *agent)
{
    if (home->state == HOME_MADE && strcmp(home->agent_id.s, agent->id.s) == 0 &&
        agent->hostname != NULL && strcmp(home->host, agent->hostname) != 0) {
        mu_text_set(&home->host, agent->hostname);
        store_home(s, home);
    }
}

/* `report` is NULL for the resources of an offer. Nothing then says who owns the other
 * framework ids, so only our own id counts. */
static void take_homes(struct scheduler *s,
                       struct orphan_host *h,
                       const struct mu_resources *all,
                       const struct mu_msg *report)
{
    for (size_t i = 0; i < all->count; i++) {
        struct home_label label;
        if (!likeness_read_label(&all->v[i], s, &label)) {
            continue;
        }
        struct sched_home *known = home_find(s, label.app_id, &label.home_id);
        if (known != NULL) {
            follow_host_name(s, known, &h->info);
            continue;
        }
        bool is_inherited = strcmp(label.framework_id.s, s->framework_id.s) != 0;
        if (is_inherited && (report == NULL || is_of_another(report, &label))) {
            continue;
        }
        struct orphan *o = find_or_add(s, h, label.app_id, label.id, true);
        o->home_id = label.home_id;
        o->is_inherited = is_inherited;
        add_resources(o, &(struct mu_resources){.v = &all->v[i], .count = 1, .cap = 1});
    }
}

void orphans_on_offer(struct scheduler *s, const struct mu_offer *o)
{
    if (!s->cfg.has_remote_master || strcmp(s->cfg.role, "*") == 0) {
        return;
    }
    struct orphan_host *h = orphan_host_make(s, &o->agent_id);
    take_info(h, o->hostname, o->ip, &o->attributes);
    /* A home that this offer lacks may be in another offer, so it stays in the table. */
    mu_list_each (struct orphan, home, &h->orphans, on_host) {
        if (home->is_home && home_is_in(&o->resources, home->home_id.s)) {
            orphan_release_parts(home);
        }
    }
    take_homes(s, h, &o->resources, NULL);
    end_report(s, h, true);
}

/* ---- tasks ---- */

/* The id of the task, or of its instance if the task is a container of a pod. */
static struct mu_task_id instance_of(const struct mu_task_id *id)
{
    struct mu_task_id instance = {0};
    /* The id of an instance ends with a time, and the name of a container does not. */
    bool is_container = likeness_time_of(id->s) == 0 &&
                        container_split_id(id, &instance) != NULL &&
                        likeness_time_of(instance.s) != 0;
    return is_container ? instance : *id;
}

static void ask(struct scheduler *s, const struct mu_agent_id *agent_id)
{
    struct orphan_host *h = orphan_host_make(s, agent_id);
    if (h->is_asked) {
        return;
    }
    h->is_asked = true;
    s->orphans.asked++;
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_DESCRIBE);
    m.agent_id = *agent_id;
    emit_send(s, &m);
}

static struct orphan *
add_task(struct scheduler *s, struct orphan_host *h, const char *id, const char *app_id)
{
    char named[MU_APP_ID_MAX];
    if (app_id == NULL) {
        app_id = mu_app_of_task(id, named) ? named : "";
    }
    struct orphan *o = find_or_add(s, h, app_id, id, false);
    o->staged_ms = likeness_time_of(id);
    return o;
}

static void take_description(struct scheduler *s,
                             struct orphan_host *h,
                             const struct mu_task_record *r)
{
    const struct mu_task_info *info = r->info;
    const struct mu_task_id id = instance_of(&info->id);
    if (task_get(s, id.s) != NULL) {
        return;
    }
    if (ended_has(s, id.s)) {
        orphan_send_kill(s, &info->id, &h->info.id);
        return;
    }
    /* The id of an instance may hold only the beginning of a long pod id. A pod cannot
     * override this variable, unlike an app. */
    const char *pod_id = info->executor != NULL
                             ? mu_pairs_get(&info->command.env, "MARATHON_APP_ID")
                             : NULL;
    struct orphan *o = add_task(s, h, id.s, pod_id);
    if (o->parts.count == 0 && info->executor != NULL) {
        add_resources(o, &info->executor->resources);
    }
    add_resources(o, &info->resources);
    /* An instance runs when all its containers do, and it ends when one is killed. */
    if (o->parts.count == 0 || o->state == MU_TASK_RUNNING ||
        r->state == MU_TASK_KILLING) {
        o->state = r->state;
    }
    struct orphan_part part = {.info = mu_task_info_ref(info), .state = r->state};
    mu_check_results_copy(&part.results, &r->results);
    MU_VEC_PUSH(&o->parts, part);
    o->compared_ms = 0;
    o->started_ms = r->status.state == MU_TASK_RUNNING ? r->status.wall_ms : 0;
    memcpy(o->ip, r->status.ip, sizeof(o->ip));
    struct home_label label;
    for (size_t i = 0; i < info->resources.count && MU_ID_EMPTY(o->home_id); i++) {
        if (likeness_read_label(&info->resources.v[i], s, &label)) {
            o->home_id = label.home_id;
        }
    }
}

static void on_descriptions(struct scheduler *s, const struct mu_msg *m)
{
    struct orphan_host *h = orphan_host_make(s, &m->agent_id);
    s->orphans.asked -= h->is_asked;
    h->is_asked = false;
    if (m->agent != NULL) {
        take_info(h, m->agent->hostname, m->agent->ip, &m->agent->attributes);
    }
    begin_report(h, false);
    for (size_t i = 0; i < m->record_count; i++) {
        take_description(s, h, &m->records[i]);
    }
    end_report(s, h, false);
}

static void on_report(struct scheduler *s, const struct mu_msg *m)
{
    const struct mu_agent_info *agent = m->agent;
    if (m->is_unlisted) {
        orphans_note_return(s);
    }
    for (size_t i = 0; i < m->task_ids.count; i++) {
        struct mu_task_id id;
        struct scheduler_container *c;
        if (MU_ID_SET(&id, "task id", m->task_ids.v[i], NULL) == 0 &&
            task_of_update(s, &id, &c) == NULL) {
            ask(s, &agent->id);
        }
    }
    struct orphan_host *h = orphan_host_make(s, &agent->id);
    take_info(h, agent->hostname, agent->ip, &agent->attributes);
    begin_report(h, true);
    take_homes(s, h, &agent->resources, m);
    end_report(s, h, true);
    missing_on_report(s, agent);
    single_on_report(s, agent);
}

void orphans_on_message(struct scheduler *s, const struct mu_msg *m)
{
    if (m->type == MU_MSG_DESCRIPTIONS) {
        on_descriptions(s, m);
    } else if (m->agent == NULL) {
        s->orphans.has_queue = m->is_unlisted;
    } else {
        on_report(s, m);
    }
}

/* Does the update say something that o does not know? Most updates only count a failed
 * health check. */
static bool is_news(const struct orphan *o, const struct mu_task_id *id, uint32_t state)
{
    for (size_t i = 0; o != NULL && i < o->parts.count; i++) {
        if (strcmp(o->parts.v[i].info->id.s, id->s) == 0) {
            return o->parts.v[i].state != state;
        }
    }
    return true;
}

bool orphans_on_update(struct scheduler *s,
                       const struct mu_task_status *st,
                       uint32_t state)
{
    const struct mu_task_id id = instance_of(&st->task_id);
    bool runs = !mu_task_state_is_terminal(state) && state != MU_TASK_UNREACHABLE &&
                state != MU_TASK_UNKNOWN;
    if (ended_has(s, id.s) || ended_has(s, st->task_id.s)) {
        /* Only the agent's own updates have a uuid. The tombstone of a pod's instance
         * stays, because the other containers may still run. */
        if (mu_task_state_is_terminal(state) && !MU_ID_EMPTY(st->uuid)) {
            ended_remove(s, st->task_id.s);
        }
        return true;
    }
    struct orphan *o = orphan_get(s, id.s);
    if (!s->cfg.has_remote_master) {
        if ((runs || o != NULL) && is_news(o, &st->task_id, state)) {
            ask(s, o != NULL ? &o->host->info.id : &st->agent_id);
        }
        return false;
    }
    /* Without descriptions, each container of a pod is an orphan of its own. */
    o = orphan_get(s, st->task_id.s);
    if (runs) {
        o = add_task(s, orphan_host_make(s, &st->agent_id), st->task_id.s, NULL);
        o->state = state;
    } else if (o != NULL) {
        mark_app(s, o->app_id, true);
        orphan_remove(s, o);
    }
    return false;
}
