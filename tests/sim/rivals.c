/* Rivals are other frameworks that run beside the app scheduler. They launch and kill
 * tasks, keep offers, forget to acknowledge updates, disconnect, are replaced by a new
 * scheduler process, and are torn down.
 *
 * Some time after the faults, each rival must have received the latest state of each of
 * its tasks, including those that have ended. This shows that the agents repeat the
 * updates that a rival did not acknowledge. Then all rivals are torn down, and the apps
 * get the whole cluster.
 *
 * Rivals exist only in runs with a seed of SIM_RIVAL_SEEDS or more, so that they do not
 * change the other runs. */
#include "sim.h"

#include <string.h>

#include "codec/message_json.h"

#define FORGETS_PPM 300000u /* the chance that a rival ignores an update */
#define HOARD_MS 60000u     /* the longest time that a rival keeps an offer */
#define TASKS_MAX 6u        /* with this many live tasks, a rival launches no more */
/* The rivals stay active for a while after the faults. In this period no connection
 * breaks, so only the agent's timer makes the agent repeat an update that a rival
 * ignored. */
#define ACTIVE_MS (FAULT_TIME_MS + 3u * 60 * 1000)
/* An agent repeats an update after 10 minutes at the latest. The update and its
 * acknowledgement need another moment to arrive. */
#define ACKNOWLEDGED_MS (ACTIVE_MS + 10u * 60 * 1000 + 5000)
#define SETTLE_MS (ACTIVE_MS + 12u * 60 * 1000)

struct sim_rival_task {
    char id[32];
    struct mu_agent_id agent;
    uint32_t state;
    bool is_over;
};

static bool is_active(const struct sim *s)
{
    return s->now.mono_ms < ACTIVE_MS;
}

bool sim_rivals_may_owe_acknowledgement(const struct sim *s)
{
    return s->now.mono_ms < ACKNOWLEDGED_MS;
}

/* ---- messages to the master ---- */

static void on_call(struct sim *s, struct event *e)
{
    struct mu_msg m;
    if (!sim_master_runs(s, e) || !s->masters[e->master].leading ||
        message_decode(e->bytes.data, e->bytes.len, &m, NULL) < 0) {
        return;
    }
    sim_master_message(s, e->master, e->link, &m);
    mu_msg_release(&m);
}

/* Send m to the master that r is connected to. Releases m. */
static void
call(struct sim *s, const struct sim_rival *r, uint64_t delay, struct mu_msg *m)
{
    if (r->link != 0) {
        struct event *e = sim_master_later(s, r->master, delay, "rival", on_call);
        e->link = r->link;
        mu_buf_init(&e->bytes, MU_MESSAGE_MAX);
        message_encode(&e->bytes, m);
    }
    mu_msg_release(m);
}

static void subscribe(struct sim *s, struct sim_rival *r, size_t k)
{
    r->link = ++s->last_link;
    r->master = k;
    struct mu_framework_info f = {.id = r->id,
                                  .name = mu_xstrdup("rival"),
                                  .user = mu_xstrdup("root"),
                                  .capabilities = MU_CAP_PARTITION_AWARE,
                                  .failover_timeout_ms = 604800000};
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_SUBSCRIBE);
    mu_msg_set_framework(&m, &f);
    mu_framework_info_release(&f);
    call(s, r, 0, &m);
}

void sim_rivals_join(struct sim *s, size_t k)
{
    for (size_t i = 0; i < s->rival_count; i++) {
        if (!s->rivals[i].is_over) {
            subscribe(s, &s->rivals[i], k);
        }
    }
}

/* ---- tasks ---- */

static struct sim_rival_task *find_task(const struct sim_rival *r, const char *id)
{
    for (size_t i = 0; i < r->tasks.count; i++) {
        if (strcmp(r->tasks.v[i].id, id) == 0) {
            return &r->tasks.v[i];
        }
    }
    return NULL;
}

static size_t live_tasks(const struct sim_rival *r)
{
    size_t count = 0;
    for (size_t i = 0; i < r->tasks.count; i++) {
        count += !r->tasks.v[i].is_over;
    }
    return count;
}

static struct mu_task_info *
make_task(struct sim *s, struct sim_rival *r, const struct mu_offer *o)
{
    struct mu_task_info *t = mu_task_info_create();
    struct sim_rival_task task = {.agent = o->agent_id, .state = MU_TASK_STAGING};
    (void)snprintf(task.id, sizeof(task.id), "rival%zu-%u", (size_t)(r - s->rivals),
                   r->launched++);
    (void)snprintf(t->id.s, sizeof(t->id.s), "%s", task.id);
    t->framework_id = r->id;
    t->agent_id = o->agent_id;
    mu_text_set(&t->name, task.id);
    mu_text_set(&t->command.value, sim_rand(s, 0, 1) == 0 ? "flaky" : "forever");
    t->command.has_value = t->command.shell = true;
    int status = mu_resources_add_scalar(&t->resources, "cpus", "*",
                                         (int64_t)sim_rand(s, 1, 40) * 10, NULL);
    (void)status; /* a single number cannot overflow */
    MU_VEC_PUSH(&r->tasks, task);
    return t;
}

static struct mu_executor_info *
make_executor(struct sim *s, const struct sim_rival *r, uint32_t type)
{
    struct mu_executor_info *e = mu_executor_info_create();
    e->type = type;
    e->framework_id = r->id;
    if (type == MU_EXECUTOR_GROUP) {
        (void)snprintf(e->id.s, sizeof(e->id.s), "pod%u", r->launched);
    } else {
        /* Several launches use the same program, and it crashes now and then. */
        (void)snprintf(e->id.s, sizeof(e->id.s), "program%u",
                       (unsigned)sim_rand(s, 0, 1));
        mu_text_set(&e->command.value, "flaky");
        e->command.has_value = e->command.shell = true;
    }
    int status = mu_resources_parse("cpus:0.01;mem:32;disk:1", "*", &e->resources, NULL);
    (void)status; /* the constant string is valid */
    return e;
}

/* Launch some tasks. If the agent supports groups, the tasks are often a group or have a
 * custom executor. Some launches need more resources than the offer has. */
static void accept(struct sim *s, struct sim_rival *r, const struct mu_offer *o)
{
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_ACCEPT);
    m.refuse_ms = 1000;
    mu_msg_add_offer_id(&m, &o->id);
    uint32_t type = (o->abilities & MU_CAN_GROUP) != 0 ? (uint32_t)sim_rand(s, 0, 2) : 0;
    struct mu_operation op = {.type = type == MU_EXECUTOR_GROUP
                                          ? MU_OPERATION_LAUNCH_GROUP
                                          : MU_OPERATION_LAUNCH};
    struct mu_executor_info *executor = type != 0 ? make_executor(s, r, type) : NULL;
    for (uint64_t n = sim_rand(s, 1, 3); n > 0; n--) {
        struct mu_task_info *t = make_task(s, r, o);
        if (executor != NULL) {
            t->executor = mu_executor_info_ref(executor);
            /* When one task of a group fails, the agent ends the others. */
            mu_omap_put(&s->asked_to_stop, t->id.s, s);
            mu_omap_put(&s->may_stop, t->id.s, s);
        }
        if (type == MU_EXECUTOR_CUSTOM) {
            mu_text_set(&t->command.value, NULL);
        }
        mu_operation_add_task(&op, t);
        mu_task_info_unref(t);
    }
    mu_executor_info_unref(executor);
    mu_msg_add_operation(&m, &op);
    mu_operation_release(&op);
    call(s, r, sim_rand(s, 0, 300), &m);
}

static void decline(struct sim *s,
                    const struct sim_rival *r,
                    const struct mu_offer *o,
                    uint64_t delay_ms,
                    uint64_t refuse_ms)
{
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_DECLINE);
    mu_msg_add_offer_id(&m, &o->id);
    m.refuse_ms = refuse_ms;
    call(s, r, delay_ms, &m);
}

static void look_at(struct sim *s, struct sim_rival *r, const struct mu_offer *o)
{
    if (!is_active(s)) {
        decline(s, r, o, 0, 600000);
    } else if (live_tasks(r) < TASKS_MAX && sim_rand(s, 0, 1) == 0) {
        accept(s, r, o);
    } else {
        decline(s, r, o, sim_rand(s, 0, 3) == 0 ? sim_rand(s, 0, HOARD_MS) : 0,
                sim_rand(s, 0, 10000));
    }
}

static void kill_task(struct sim *s, const struct sim_rival *r, struct sim_rival_task *t)
{
    mu_omap_put(&s->asked_to_stop, t->id, s);
    mu_omap_put(&s->may_stop, t->id, s);
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_KILL);
    (void)snprintf(m.task_id.s, sizeof(m.task_id.s), "%s", t->id);
    m.agent_id = t->agent;
    call(s, r, 0, &m);
}

/* ---- updates ---- */

static void take_update(struct sim *s, struct sim_rival *r, const struct mu_msg *m)
{
    const struct mu_task_status *u = &m->statuses[0];
    sim_note(s, "rival hears that %s is %s: %s", u->task_id.s,
             mu_task_state_name((enum mu_task_state)u->state), u->message);
    struct sim_rival_task *t = find_task(r, u->task_id.s);
    if (t == NULL) {
        sim_fail(s, "a framework gets an update for task %s, which is not its own",
                 u->task_id.s);
        return;
    }
    if (!MU_ID_EMPTY(u->uuid) && is_active(s) && mu_prng_chance(&s->prng, FORGETS_PPM)) {
        return; /* the rival ignores the update, so the agent must repeat it */
    }
    /* An update without a uuid comes from the master, which can only guess the state
     * while the agent is away. The task may come back after such an update. */
    bool is_sure = !MU_ID_EMPTY(u->uuid) || u->state == MU_TASK_ERROR;
    if (t->is_over && is_sure && !mu_task_state_is_terminal(u->state)) {
        sim_fail(s, "task %s is reported as %s after a terminal state", t->id,
                 mu_task_state_name((enum mu_task_state)u->state));
    }
    if (!t->is_over) {
        t->state = u->state;
        t->is_over = is_sure && mu_task_state_is_terminal(u->state);
    }
    if (MU_ID_EMPTY(u->uuid)) {
        return; /* an update without a uuid needs no acknowledgement */
    }
    struct mu_msg ack;
    mu_msg_init(&ack, MU_MSG_ACKNOWLEDGE);
    ack.agent_id = u->agent_id;
    ack.task_id = u->task_id;
    ack.uuid = u->uuid;
    call(s, r, sim_rand(s, 0, 100), &ack);
}

bool sim_rivals_hear(struct sim *s, size_t k, uint64_t link, const struct mu_msg *m)
{
    for (size_t i = 0; i < s->rival_count; i++) {
        struct sim_rival *r = &s->rivals[i];
        if (r->link != link || r->master != k) {
            continue;
        }
        if (m->type == MU_MSG_SUBSCRIBED) {
            r->id = m->framework_id;
        } else if (m->type == MU_MSG_UPDATE) {
            take_update(s, r, m);
        } else if (m->type == MU_MSG_ERROR) {
            sim_fail(s, "a framework gets the error: %s", m->text);
        }
        for (size_t o = 0; m->type == MU_MSG_OFFERS && o < m->offer_count; o++) {
            look_at(s, r, &m->offers[o]);
        }
        return true;
    }
    return false;
}

/* ---- what the rivals do by themselves ---- */

static void tear_down(struct sim *s, struct sim_rival *r)
{
    for (size_t i = 0; i < r->tasks.count; i++) {
        mu_omap_put(&s->asked_to_stop, r->tasks.v[i].id, s);
        mu_omap_put(&s->may_stop, r->tasks.v[i].id, s);
    }
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_TEARDOWN);
    m.framework_id = r->id;
    call(s, r, 0, &m);
    r->is_over = true;
}

static void on_link_lost(struct sim *s, struct event *e)
{
    if (sim_master_runs(s, e)) {
        sim_master_link_closed(s, e->master, e->link);
    }
}

static void disconnect(struct sim *s, struct sim_rival *r)
{
    struct event *e = sim_master_later(s, r->master, 0, "rival_away", on_link_lost);
    e->link = r->link;
    r->link = 0;
}

/* Ask for the state of the tasks that have not ended. A master may have died before it
 * received their launch. */
static void ask(struct sim *s, const struct sim_rival *r)
{
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_RECONCILE);
    for (size_t i = 0; i < r->tasks.count; i++) {
        const struct sim_rival_task *t = &r->tasks.v[i];
        struct mu_task_status u = {.agent_id = t->agent, .state = t->state};
        (void)snprintf(u.task_id.s, sizeof(u.task_id.s), "%s", t->id);
        if (!t->is_over) {
            mu_msg_add_status(&m, &u);
        }
    }
    if (m.status_count > 0) {
        call(s, r, 0, &m);
    } else {
        mu_msg_release(&m);
    }
}

static void act(struct sim *s, struct sim_rival *r)
{
    size_t k = sim_ready(s);
    if (k == MASTERS_MAX) {
        return;
    }
    if (r->link == 0 || r->master != k) {
        subscribe(s, r, k);
        return;
    }
    switch (sim_rand(s, 0, s->faults_over ? 9 : 11)) {
    case 11:
        disconnect(s, r);
        break;
    case 10: /* a new process of the scheduler replaces the old process */
        subscribe(s, r, k);
        break;
    case 0:
    case 1:
    case 2:
        if (r->tasks.count > 0) {
            kill_task(s, r, &r->tasks.v[sim_rand(s, 0, r->tasks.count - 1)]);
        }
        break;
    case 3:
        ask(s, r);
        break;
    default:
        break;
    }
}

static void on_act(struct sim *s, struct event *e)
{
    struct sim_rival *r = &s->rivals[e->number];
    if (r->is_over) {
        return;
    }
    if (is_active(s) || r->link == 0 || r->master != sim_ready(s)) {
        act(s, r);
    } else if (sim_rand(s, 0, 9) == 0) {
        ask(s, r);
    }
    sim_later(s, sim_rand(s, 100, 8000), "rival_acts", on_act)->number = e->number;
}

/* ---- the end ---- */

/* A search for a task among those that agents still have. */
struct search {
    const char *id;
    bool found;
    uint32_t state;
};

static void take_local_task(void *arg, const void *data)
{
    struct search *search = arg;
    const struct mu_local_task_row *row = data;
    if (!row->completed && strcmp(row->info->id.s, search->id) == 0) {
        search->found = true;
        search->state = row->state;
    }
}

/* The framework must know the latest state of each task. */
static void check_tasks(struct sim *s, const struct sim_rival *r)
{
    for (size_t i = 0; i < r->tasks.count; i++) {
        const struct sim_rival_task *t = &r->tasks.v[i];
        struct search on_agents = {.id = t->id};
        for (size_t k = 0; k < s->agent_count; k++) {
            (void)agent_query(s->agents[k].a, MU_Q_LOCAL_TASKS, NULL, take_local_task,
                              &on_agents);
        }
        bool knows = on_agents.found ? t->state == on_agents.state && !t->is_over
                                     : mu_task_state_is_terminal(t->state) ||
                                           t->state == MU_TASK_UNKNOWN;
        if (!knows) {
            sim_fail(s, "the framework of task %s believes that it is %s, but it is %s",
                     t->id, mu_task_state_name((enum mu_task_state)t->state),
                     on_agents.found
                         ? mu_task_state_name((enum mu_task_state)on_agents.state)
                         : "gone");
        }
    }
}

static void take_pending(void *arg, const char *name, double value)
{
    if (strcmp(name, "slave/status_updates_pending") == 0) {
        *(double *)arg = value;
    }
}

static void on_settled(struct sim *s, struct event *e)
{
    (void)e;
    for (size_t i = 0; i < s->agent_count; i++) {
        double pending = 0;
        agent_metrics(s->agents[i].a, take_pending, &pending);
        if (pending != 0) {
            sim_fail(s, "agent %zu still has %.0f updates that are not acknowledged", i,
                     pending);
        }
    }
    for (size_t i = 0; i < s->rival_count; i++) {
        check_tasks(s, &s->rivals[i]);
        tear_down(s, &s->rivals[i]);
    }
}

void sim_rivals_start(struct sim *s)
{
    s->rival_count = sim_rand(s, 1, RIVALS_MAX);
    for (size_t i = 0; i < s->agent_count; i++) { /* the executor of a group needs disk */
        struct agent_node *n = &s->agents[i];
        size_t len = strlen(n->resources);
        (void)snprintf(n->resources + len, sizeof(n->resources) - len, ";disk:100");
    }
    for (size_t i = 0; i < s->rival_count; i++) {
        sim_later(s, sim_rand(s, 1000, 20000), "rival_acts", on_act)->number = i;
    }
    sim_later(s, SETTLE_MS, "rivals_settled", on_settled);
}

bool sim_is_foreign(const struct sim *s, const char *framework_id)
{
    bool is_foreign = strcmp(framework_id, s->decliner_id.s) == 0;
    for (size_t i = 0; i < s->rival_count; i++) {
        is_foreign = is_foreign || strcmp(framework_id, s->rivals[i].id.s) == 0;
    }
    return is_foreign;
}

void sim_rivals_release(struct sim *s)
{
    for (size_t i = 0; i < RIVALS_MAX; i++) {
        free(s->rivals[i].tasks.v);
    }
}
