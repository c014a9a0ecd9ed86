/* An operator who takes agents out of the cluster and gives them back.
 *
 * The master must not launch tasks on an agent that it has marked as deactivated. During
 * a drain, the master kills the tasks of frameworks that cannot move their tasks. It must
 * not kill tasks of the app scheduler before the drain's deadline, and sim_check_stop()
 * fails the run if it does.
 * When the faults are over, each drain must end, unless an app fits on no other agent. */
#include "sim.h"

#include <string.h>

#define PAUSE_MS 60000u    /* the longest pause between two requests */
#define LEFT_MS 300000u    /* after this time, a drain may only wait for apps to move */
#define GIVE_UP_MS 600000u /* after this time, the operator gives up the drain */

struct view {
    char host[16];
    const char *wanted_id; /* NULL: any agent of the host */
    bool found, deactivated;
    uint32_t drain;
    int64_t deadline_ms;
    struct mu_agent_id id;
    char waits_for[200];
};

static void take_agent(void *arg, const void *data)
{
    struct view *v = arg;
    const struct mu_agent_row *row = data;
    bool is_wanted = v->wanted_id == NULL || strcmp(row->id, v->wanted_id) == 0;
    if (is_wanted && strcmp(row->hostname, v->host) == 0) {
        v->found = true;
        v->deactivated = row->deactivated;
        v->drain = row->drain;
        v->deadline_ms = row->drain_deadline_ms;
        (void)snprintf(v->id.s, sizeof(v->id.s), "%s", row->id);
        (void)snprintf(v->waits_for, sizeof(v->waits_for), "%s",
                       row->waiting_for != NULL ? row->waiting_for : "");
    }
}

/* Return what master k knows of the agent with this id on host i. A host has several
 * agents if a master admitted the agent, but died before the agent learned its id. */
static struct view look_at_id(const struct sim *s, size_t k, size_t i, const char *id)
{
    struct view v = {.wanted_id = id};
    (void)snprintf(v.host, sizeof(v.host), "agent%zu", i);
    (void)master_query(s->masters[k].master, MU_Q_AGENTS, NULL, take_agent, &v);
    return v;
}

static struct view look(const struct sim *s, size_t k, size_t i)
{
    return look_at_id(s, k, i, NULL);
}

static void
order(struct sim *s, size_t k, const struct view *v, uint32_t type, bool force)
{
    struct mu_order o = {.type = type, .force = force, .agent_id = v->id};
    if (type == MU_ORDER_DRAIN && sim_rand(s, 0, 1) == 0) {
        o.has_grace = true;
        o.grace_ms = sim_rand(s, 0, 30000);
    }
    /* Only persistent volumes and runs of jobs make drains wait for a deadline. */
    if (type == MU_ORDER_DRAIN && (sim_has_residents(s) || s->jobs != NULL) &&
        sim_rand(s, 0, 1) == 0) {
        o.has_deadline = true;
        o.deadline_ms = sim_rand(s, 0, 4) * 30000;
    }
    sim_note(s, "an operator gives order %u for %s", type, v->host);
    struct master_event ev = {
        .type = MASTER_EV_ORDER, .token = ++s->command_token, .order = &o};
    sim_master_step(s, k, &ev);
}

static void act(struct sim *s, size_t k, size_t i)
{
    const struct view v = look(s, k, i);
    if (!v.found) {
        return;
    }
    if (v.drain == MU_DRAINING) {
        if (sim_rand(s, 0, 4) == 0) {
            order(s, k, &v, MU_ORDER_REACTIVATE, true);
        }
    } else if (v.deactivated) {
        order(s, k, &v, MU_ORDER_REACTIVATE, false);
    } else {
        order(s, k, &v, sim_rand(s, 0, 3) == 0 ? MU_ORDER_DEACTIVATE : MU_ORDER_DRAIN,
              false);
    }
}

/* Return true if the agent on host i has another id than the agent in v. Then the agent
 * in v never comes back. */
static bool is_abandoned(const struct sim *s, size_t i, const struct view *v)
{
    struct mu_agent_id own = sim_agent_id(s, i);
    return !MU_ID_EMPTY(own) && strcmp(own.s, v->id.s) != 0;
}

/* The faults are over. All agents must be in use again at the end. */
static void finish(struct sim *s, size_t k, size_t i)
{
    const struct view v = look(s, k, i);
    uint64_t after_ms = s->now.mono_ms - FAULT_TIME_MS;
    /* The deadline can still be ahead, because the wall clock may have been set back. */
    bool is_overdue = v.deadline_ms != 0 && v.deadline_ms + PAUSE_MS < s->now.wall_ms;
    bool may_wait = strstr(v.waits_for, "to move away") != NULL && !is_overdue;
    /* A drain waits until the end of each task is acknowledged. The frameworks of
     * rivals.c ignore updates for a while after the faults, and the agent waits longer
     * and longer before it repeats an update. */
    if (v.drain == MU_DRAINING && sim_rivals_may_owe_acknowledgement(s) &&
        strstr(v.waits_for, "framework rival to be acknowledged") != NULL) {
        return;
    }
    /* A new leader cannot know that an id is abandoned, or that no task runs under that
     * id. So the drain lasts until the leader marks the agent unreachable. */
    if (v.drain == MU_DRAINING && after_ms <= SIM_REREGISTER_MS + LEFT_MS &&
        strstr(v.waits_for, "to re-register") != NULL && is_abandoned(s, i, &v)) {
        return;
    }
    if (v.deactivated && v.drain != MU_DRAINING) {
        order(s, k, &v, MU_ORDER_REACTIVATE, false);
    } else if (v.deactivated && after_ms > LEFT_MS && !may_wait) {
        sim_fail(s, "the drain of agent %zu does not end, it waits for: %s", i,
                 v.waits_for);
    } else if (v.deactivated && after_ms > GIVE_UP_MS) {
        sim_check_moves(s, k, v.host);
        order(s, k, &v, MU_ORDER_REACTIVATE, true);
    }
}

static void on_operator(struct sim *s, struct event *e)
{
    (void)e;
    size_t k = sim_ready(s);
    if (k != MASTERS_MAX && !s->faults_over) {
        act(s, k, sim_rand(s, 0, s->agent_count - 1));
    }
    for (size_t i = 0; k != MASTERS_MAX && s->faults_over && i < s->agent_count; i++) {
        finish(s, k, i);
    }
    sim_later(s, sim_rand(s, 1000, PAUSE_MS), "operator", on_operator);
}

void sim_operator_start(struct sim *s)
{
    if (s->seed >= SIM_OPERATOR_SEEDS) {
        sim_later(s, sim_rand(s, 1000, PAUSE_MS), "operator", on_operator);
    }
}

void sim_operator_look(struct sim *s, size_t k, size_t i, const struct mu_msg *m)
{
    if (s->seed < SIM_OPERATOR_SEEDS) {
        return;
    }
    bool is_launch = m->type == MU_MSG_RUN_TASK || m->type == MU_MSG_RUN_GROUP;
    const struct view v = look_at_id(s, k, i, is_launch ? m->agent_id.s : NULL);
    if (is_launch && !v.found) {
        sim_fail(s, "master %zu starts a task on agent %zu, which it does not list", k,
                 i);
    }
    if (is_launch && v.deactivated) {
        sim_fail(s, "master %zu starts a task on agent %zu, which is deactivated", k, i);
    }
    /* The master itself kills the tasks of other frameworks during a drain, and all tasks
     * after its deadline. No scheduler sends KILL for these tasks, so record here that
     * they may stop. */
    bool is_late = v.deadline_ms != 0 && v.deadline_ms <= sim_master_now(s, k).wall_ms;
    if (v.drain == MU_DRAINING && m->type == MU_MSG_KILL_TASK &&
        (is_late || sim_is_foreign(s, m->framework_id.s))) {
        mu_omap_put(&s->asked_to_stop, m->task_id.s, s);
        struct mu_task_id instance;
        bool is_part = sim_instance_of(m->task_id.s, &instance);
        mu_omap_put(&s->may_stop, is_part ? instance.s : m->task_id.s, s);
    }
}
