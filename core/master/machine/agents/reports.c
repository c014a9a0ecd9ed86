/* See reports.h. */
#include "master/machine/agents/reports.h"

#include <string.h>

#include "domain/resource_forms.h"
#include "master/machine/agents/agents.h"
#include "master/machine/effects.h"
#include "master/machine/frameworks/former.h"
#include "master/machine/tasks/descriptions.h"
#include "master/machine/tasks/history.h"

/* Returns 0 if the app scheduler is not connected. */
static uint64_t own_link(const struct master *m)
{
    return m->leadership->own != NULL ? m->leadership->own->peer.link : 0;
}

static bool is_live_and_own(const struct master *m, const struct master_task *t)
{
    return master_scheduler_of(t->framework) == m->leadership->own &&
           t->framework->state != FRAMEWORK_TERMINATING && !t->is_unreachable &&
           !mu_task_state_is_terminal(t->state);
}

/* Does a label of one of a's reservations name f? */
static bool has_reserved(const struct master_framework *f, const struct master_agent *a)
{
    for (size_t i = 0; i < a->info.resources.count; i++) {
        if (strstr(a->info.resources.v[i].role, f->info.id.s) != NULL) {
            return true;
        }
    }
    return false;
}

static void
begin_report(const struct master *m, const struct master_agent *a, struct mu_msg *out)
{
    mu_msg_init(out, MU_MSG_AGENT_REPORT);
    mu_msg_set_agent(out, &a->info);
    if (!resources_have_details(&a->info.resources)) {
        return;
    }
    mu_map_foreach (e, &m->leadership->frameworks) {
        const struct master_framework *f = e->value;
        if (f != m->leadership->own && !master_is_of_built_in(&f->info) &&
            has_reserved(f, a)) {
            mu_msg_add_framework(out, &f->info);
        }
    }
}

/* An agent that returns without reservations matters too, because the scheduler may
 * believe that it has some (plugins/framework/apps/machine/homes/missing.h). */
static bool may_concern_homes(const struct master_agent *a)
{
    return a->reregistered_ms != 0 || resources_have_details(&a->info.resources);
}

/* Is an agent that the registry did not list a sign that state was lost? A private
 * registry lacks all agents after each failover. */
static bool misses_agents(const struct master *m)
{
    return !m->cfg.registry_is_private || m->leadership->own->is_new;
}

static void report(struct master *m, const struct master_agent *a, bool is_unlisted)
{
    if (own_link(m) != 0) {
        struct mu_msg msg;
        begin_report(m, a, &msg);
        msg.is_unlisted = is_unlisted;
        master_send(m, own_link(m), &msg);
    }
}

static bool has_other_tasks(const struct master *m, const struct master_agent *a)
{
    mu_list_each (const struct master_task, t, &a->tasks, on_agent) {
        if (master_scheduler_of(t->framework) != m->leadership->own &&
            !mu_task_state_is_terminal(t->state)) {
            return true;
        }
    }
    return false;
}

static uint32_t presence_of(const struct master_agent *a)
{
    if (a->silence.kind == MU_SILENCE_NONE) {
        return (a->state == AGENT_ACTIVE ? MU_HOST_IS_CONNECTED : 0u) |
               (master_agent_may_be_offered(a) ? MU_HOST_TAKES_TASKS : 0u);
    }
    return MU_HOST_IS_SILENT | (a->silence.seems_dead ? MU_HOST_SEEMS_DEAD : 0u) |
           (a->silence.is_overdue ? MU_HOST_IS_OVERDUE : 0u) |
           (a->state == AGENT_RECOVERED ? MU_HOST_IS_AWAITED : 0u);
}

void master_report_host(struct master *m, const struct master_agent *a)
{
    /* The scheduler takes the tasks of an awaited agent for unknown in any case. */
    bool has_verdict =
        a->state == AGENT_RECOVERED && (a->silence.seems_dead || a->silence.is_overdue);
    if (own_link(m) == 0 || !(master_agent_is_registered(a) || has_verdict)) {
        return;
    }
    bool must_be_left = master_agent_is_draining(a) || a->unavailable.is_set;
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_HOST_STATE);
    mu_msg_add_offer(&msg, &(struct mu_offer){.agent_id = a->info.id,
                                              .hostname = a->info.hostname,
                                              .version = a->info.version,
                                              .abilities = a->info.abilities,
                                              .runtimes = a->info.runtimes,
                                              .resources = a->info.resources,
                                              .attributes = a->info.attributes,
                                              .unavailable = a->unavailable});
    msg.latest_state = presence_of(a) |
                       (must_be_left && has_other_tasks(m, a) ? MU_HOST_HAS_OTHERS : 0u);
    master_send(m, own_link(m), &msg);
}

/* A HOST_STATE without a host says that no agent is missing after the failover. */
static void report_completion(struct master *m)
{
    const struct leadership *l = m->leadership;
    if (own_link(m) != 0 && !l->failover.is_over && !l->may_lack_agents &&
        l->agents_in[AGENT_RECOVERED] + l->agents_in[AGENT_READMITTING] == 0) {
        struct mu_msg msg;
        mu_msg_init(&msg, MU_MSG_HOST_STATE);
        master_send(m, own_link(m), &msg);
    }
}

void master_report_agent(struct master *m, struct master_agent *a, bool is_unlisted)
{
    /* The updates that follow a re-registration name the agent's tasks. */
    bool is_sign = is_unlisted && own_link(m) != 0 && misses_agents(m);
    if (is_sign || may_concern_homes(a)) {
        report(m, a, is_sign);
    }
    master_report_host(m, a);
    report_completion(m);
}

void master_report_release(struct master *m, struct master_agent *a)
{
    report(m, a, false);
}

void master_report_queue(struct master *m)
{
    struct leadership *l = m->leadership;
    bool waits = l->queue.exists || l->agents_in[AGENT_READMITTING] > 0;
    if (own_link(m) != 0 && waits != l->queue.is_reported) {
        struct mu_msg msg;
        mu_msg_init(&msg, MU_MSG_AGENT_REPORT);
        msg.is_unlisted = l->queue.is_reported = waits;
        master_send(m, own_link(m), &msg);
    }
}

/* The scheduler has missed the updates that followed the agent's re-registration, so this
 * report names the tasks too. */
static void report_late(struct master *m, const struct master_agent *a)
{
    struct mu_msg msg;
    begin_report(m, a, &msg);
    msg.is_unlisted = a->came_from == AGENT_READMITTING && misses_agents(m);
    mu_list_each (const struct master_task, t, &a->tasks, on_agent) {
        if (is_live_and_own(m, t)) {
            mu_strings_add(&msg.task_ids, t->id);
        }
    }
    bool has_news = msg.is_unlisted || msg.task_ids.count > 0 || may_concern_homes(a);
    master_send(m, has_news ? own_link(m) : 0, &msg);
}

void master_report_on_connect(struct master *m, const struct master_framework *f)
{
    /* The volumes of an app scheduler in another process look like those of ours. Until
     * that scheduler subscribes, ours may take them for its own. */
    bool is_other_apps = (f->info.capabilities & MU_CAP_MUSTER) != 0;
    bool is_own = f == m->leadership->own;
    if (own_link(m) == 0 || (!is_own && !is_other_apps)) {
        return;
    }
    m->leadership->queue.is_reported = m->leadership->queue.is_reported && !is_own;
    mu_map_foreach (e, &m->leadership->agents) {
        const struct master_agent *a = e->value;
        if (master_agent_is_registered(a) && is_own) {
            report_late(m, a);
            master_report_host(m, a);
        } else if (is_own) {
            master_report_host(m, a);
        } else if (master_agent_is_registered(a) && has_reserved(f, a)) {
            report(m, a, false);
        }
    }
    report_completion(m);
}

static void add_description(const struct master_task *t, struct mu_msg *out)
{
    struct mu_task_record r = {
        .info = master_task_describe(t), .state = t->state, .results = t->results};
    if (t->note_count > 0) {
        master_note_expand(r.info, &t->notes[t->note_count - 1], &r.status);
    }
    mu_msg_add_record(out, &r);
    mu_task_info_unref(r.info);
}

void master_on_describe(struct master *m,
                        const struct master_framework *f,
                        const struct mu_msg *msg)
{
    if (f != m->leadership->own) {
        master_count(m, COUNT_DROPPED_MESSAGES);
        return;
    }
    const struct master_agent *a = master_agent_find(m, &msg->agent_id);
    struct mu_msg answer;
    mu_msg_init(&answer, MU_MSG_DESCRIPTIONS);
    answer.agent_id = msg->agent_id;
    /* The scheduler waits for the answer, so answer even if the agent is unknown. */
    if (a != NULL) {
        mu_msg_set_agent(&answer, &a->info);
        mu_list_each (const struct master_task, t, &a->tasks, on_agent) {
            if (is_live_and_own(m, t)) {
                add_description(t, &answer);
            }
        }
    }
    master_send(m, f->peer.link, &answer);
}
