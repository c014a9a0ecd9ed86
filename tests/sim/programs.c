/* The custom executors of the frameworks in rivals.c: programs that run in a container,
 * subscribe to their agent, and report what their tasks do. They subscribe again when the
 * agent has restarted, and repeat the updates that the agent has not confirmed. */
#include "sim.h"

#include <string.h>

struct guest {
    struct mu_task_id id;
    uint32_t state;
    struct mu_uuid uuid; /* of the last update; empty once the agent has confirmed it */
    bool was_reported;
};

struct sim_program {
    struct mu_framework_id framework;
    struct mu_executor_id id;
    uint64_t gen; /* the agent's gen when the program subscribed; 0: not subscribed */
    MU_VEC(struct guest) guests;
};

static struct container *find(struct sim *s, size_t i, const char *id)
{
    struct container *c = sim_container(s, i, id);
    return c != NULL && c->program != NULL ? c : NULL;
}

/* ---- calls to the agent ---- */

static bool is_subscribed(const struct sim *s, size_t i, const struct container *c)
{
    return c->running && s->agents[i].up && c->program->gen == s->agents[i].gen;
}

static void report(struct sim *s, size_t i, const struct container *c, size_t guest)
{
    const struct guest *g = &c->program->guests.v[guest];
    struct mu_task_status u = {.task_id = g->id, .state = g->state, .uuid = g->uuid};
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_STATUS_UPDATE);
    mu_msg_add_status(&m, &u);
    struct mu_container_id id = c->id;
    struct agent_event ev = {.type = AGENT_EV_CALLED, .container_id = &id, .msg = &m};
    sim_agent_step(s, i, &ev);
    mu_msg_release(&m);
}

static void
change(struct sim *s, size_t i, struct container *c, size_t guest, uint32_t to)
{
    struct guest *g = &c->program->guests.v[guest];
    if (!mu_task_state_is_terminal(g->state)) {
        g->state = to;
        g->was_reported = true;
        mu_uuid_make(sim_rand(s, 1, UINT64_MAX - 1), sim_rand(s, 1, UINT64_MAX - 1),
                     &g->uuid);
        report(s, i, c, guest);
    }
}

static void subscribe(struct sim *s, size_t i, struct container *c)
{
    struct sim_program *p = c->program;
    struct agent_executor_view view;
    if (!s->agents[i].up ||
        agent_executor_get(s->agents[i].a, &p->framework, &p->id, &view, NULL) < 0 ||
        strcmp(view.container_id.s, c->id.s) != 0 || view.is_ending) {
        return; /* the agent is down, is recovering, or will end the container */
    }
    p->gen = s->agents[i].gen;
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_NONE);
    for (size_t k = 0; k < p->guests.count; k++) {
        struct mu_task_status u = {.task_id = p->guests.v[k].id};
        if (!MU_ID_EMPTY(p->guests.v[k].uuid)) {
            report(s, i, c, k);
        }
        if (!p->guests.v[k].was_reported) {
            mu_msg_add_status(&m, &u);
        }
    }
    struct mu_container_id id = c->id;
    struct agent_event ev = {.type = AGENT_EV_SUBSCRIBED, .container_id = &id, .msg = &m};
    sim_agent_step(s, i, &ev);
    mu_msg_release(&m);
}

/* At random intervals, the program subscribes or changes the state of one task. */
static void on_turn(struct sim *s, struct event *e)
{
    struct container *c = find(s, e->agent, e->id.s);
    if (c == NULL || !c->running) {
        return;
    }
    if (!is_subscribed(s, e->agent, c)) {
        subscribe(s, e->agent, c);
    } else if (c->program->guests.count > 0) {
        size_t guest = sim_rand(s, 0, c->program->guests.count - 1);
        if (c->program->guests.v[guest].state == MU_TASK_STAGING) {
            change(s, e->agent, c, guest, MU_TASK_RUNNING);
        } else if (!s->faults_over && sim_rand(s, 0, 19) == 0) {
            change(s, e->agent, c, guest, MU_TASK_FINISHED);
        }
    }
    struct event *next = sim_later(s, sim_rand(s, 10, 1500), "program", on_turn);
    next->agent = e->agent;
    next->id = e->id;
}

void sim_program_start(struct sim *s,
                       size_t i,
                       struct container *c,
                       const struct mu_task_info *info)
{
    /* The agent describes the container of an executor as a task with the container's
     * id. */
    if (info->executor == NULL || strcmp(info->id.s, c->id.s) != 0) {
        return;
    }
    c->program = MU_NEW(struct sim_program);
    c->program->framework = info->framework_id;
    c->program->id = info->executor->id;
    /* The agent may stop the executor when the framework does not need it. */
    mu_omap_put(&s->asked_to_stop, c->task.s, s);
    mu_omap_put(&s->may_stop, c->task.s, s);
    struct event *e = sim_later(s, sim_rand(s, 10, 1500), "program", on_turn);
    e->agent = i;
    e->id = c->id;
}

void sim_program_release(struct container *c)
{
    if (c->program != NULL) {
        free(c->program->guests.v);
        free(c->program);
    }
}

/* ---- events from the agent ---- */

static void on_killed(struct sim *s, struct event *e)
{
    struct container *c = find(s, e->agent, e->id.s);
    if (c != NULL && is_subscribed(s, e->agent, c)) {
        change(s, e->agent, c, (size_t)e->number, MU_TASK_KILLED);
    }
}

void sim_program_hear(struct sim *s, size_t i, const struct agent_effect *fx)
{
    struct container *c = find(s, i, fx->container_id.s);
    if (c == NULL || !is_subscribed(s, i, c)) {
        return; /* the event is lost, and the agent repeats it after SUBSCRIBED */
    }
    struct sim_program *p = c->program;
    for (size_t k = 0; k < fx->msg.task_count; k++) {
        const struct guest new = {.id = fx->msg.tasks[k]->id, .state = MU_TASK_STAGING};
        MU_VEC_PUSH(&p->guests, new);
    }
    for (size_t k = 0; k < p->guests.count; k++) {
        struct guest *g = &p->guests.v[k];
        bool is_meant = strcmp(g->id.s, fx->msg.task_id.s) == 0;
        if (is_meant && fx->msg.type == MU_MSG_ACK_UPDATE &&
            strcmp(g->uuid.s, fx->msg.uuid.s) == 0) {
            g->uuid = (struct mu_uuid){0};
        } else if (is_meant && fx->msg.type == MU_MSG_KILL_TASK) {
            struct event *e = sim_later(s, sim_rand(s, 1, 500), "killed", on_killed);
            e->agent = i;
            e->id = c->id;
            e->number = k;
        }
    }
}

void sim_program_limit(struct sim *s, size_t i, const struct agent_effect *fx)
{
    struct container *c = find(s, i, fx->container_id.s);
    if (c != NULL) { /* the tasks in it share its resources */
        mu_resources_copy(&c->needs, &fx->resources);
        sim_check_room(s, i);
    }
}
