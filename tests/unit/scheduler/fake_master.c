/* The fake master and its agents in the test's world (world.h). They execute each call of
 * the scheduler at once, and they repeat each update until the scheduler acknowledges it.
 * They fail the test if the scheduler breaks the protocol. */
#include "fake_master.h"

#include <stdio.h>

#include "codec/message_json.h"
#include "domain/message.h"
#include "domain/reservation.h"
#include "domain/resource_forms.h"

static struct mu_msg *to_scheduler(struct world *w, uint32_t type)
{
    MU_VEC_PUSH_ZERO(&w->inbox);
    struct mu_msg *m = &w->inbox.v[w->inbox.count - 1];
    mu_msg_init(m, type);
    return m;
}

struct fake_task *fake_task(struct world *w, const char *task_id)
{
    return mu_map_get(&w->tasks, task_id);
}

/* Add the check results of a task. The results are empty until the task runs. */
static void add_results(struct world *w, struct mu_msg *m, const char *task_id)
{
    const struct fake_task *t = fake_task(w, task_id);
    if (t != NULL) {
        mu_check_results_copy(&m->results, &t->results);
    }
}

static void send_status(struct world *w,
                        const char *task_id,
                        const struct mu_agent_id *agent,
                        uint32_t state,
                        const struct mu_uuid *uuid,
                        const char *reason)
{
    struct mu_task_status st = {.state = state, .wall_ms = w->now.wall_ms};
    snprintf(st.task_id.s, sizeof(st.task_id.s), "%s", task_id);
    snprintf(st.reason, sizeof(st.reason), "%s", reason);
    st.agent_id = *agent;
    st.end =
        state == MU_TASK_FAILED && w->has_wait_status ? MU_END_KNOWN : MU_END_UNKNOWN;
    if (uuid != NULL) {
        st.uuid = *uuid;
    }
    struct mu_msg *m = to_scheduler(w, MU_MSG_UPDATE);
    mu_msg_add_status(m, &st);
    add_results(w, m, task_id);
}

void fake_send_first(struct world *w, struct fake_task *t)
{
    const struct fake_agent *a = &w->agents[t->agent];
    if (t->sent_count == 0 || !a->is_up || !a->is_known || !w->subscribed) {
        return;
    }
    if (t->uuid.s[0] == '\0') {
        w->next_uuid++;
        mu_uuid_make(w->next_uuid, w->next_uuid * 77, &t->uuid);
    }
    t->in_flight = true;
    t->again_ms = w->now.mono_ms + FAKE_RESEND_MS;
    const char *reason = "";
    if (t->has_failed_launch) {
        reason = "REASON_CONTAINER_LAUNCH_FAILED";
    } else if (w->lacks_memory && t->sent[0] == MU_TASK_FAILED) {
        reason = "REASON_CONTAINER_LIMITATION_MEMORY";
    }
    send_status(w, t->info->id.s, &t->info->agent_id, t->sent[0], &t->uuid, reason);
}

static bool is_of(const struct fake_task *t, const char *app_id)
{
    const char *id = mu_pairs_get(&t->info->command.env, "MARATHON_APP_ID");
    return strcmp(id, app_id) == 0;
}

static void start_checks(struct world *w, struct fake_task *t)
{
    bool runs = t->state == MU_TASK_RUNNING && !w->agents[t->agent].is_old;
    while (runs && t->results.count < t->checks.count) {
        (void)mu_check_results_add(&t->results);
    }
}

void fake_check(struct world *w, const char *task_id, size_t check, bool is_good)
{
    struct fake_task *t = fake_task(w, task_id);
    assert_non_null(t);
    assert_true(check < t->results.count);
    struct mu_check_result *r = &t->results.v[check];
    bool has_turned = !r->is_known || r->is_good != is_good;
    r->is_known = true;
    r->is_good = is_good;
    r->failures = is_good ? 0 : r->failures + 1;
    if (is_good) {
        r->last_success_ms = w->now.wall_ms;
        r->first_success_ms =
            r->first_success_ms != 0 ? r->first_success_ms : w->now.wall_ms;
    } else {
        r->last_failure_ms = w->now.wall_ms;
        mu_text_set(&r->cause, "connection refused");
    }
    if (has_turned) {
        fake_update(w, task_id, MU_TASK_RUNNING);
    } else if (!is_good && w->agents[t->agent].is_up && w->subscribed) {
        send_status(w, task_id, &t->info->agent_id, t->state, NULL, "");
    }
}

size_t fake_check_all(struct world *w, const char *app_id, bool is_good)
{
    size_t n = 0;
    mu_map_foreach (e, &w->tasks) {
        const struct fake_task *t = e->value;
        if (t->state == MU_TASK_RUNNING && is_of(t, app_id)) {
            fake_check(w, t->info->id.s, 0, is_good);
            n++;
        }
    }
    return n;
}

/* Like the agent: when a task of a group fails or is killed, kill the other tasks of the
 * group. */
static void end_group(struct world *w, const struct fake_task *lost)
{
    mu_map_foreach (e, &w->tasks) {
        const struct fake_task *t = e->value;
        if (t != lost && t->info->executor == lost->info->executor) {
            fake_update(w, t->info->id.s, MU_TASK_KILLED);
        }
    }
}

void fake_update(struct world *w, const char *task_id, uint32_t state)
{
    struct fake_task *t = fake_task(w, task_id);
    assert_non_null(t);
    if (mu_task_state_is_terminal(t->state) || t->sent_count == COUNT_OF(t->sent)) {
        return;
    }
    t->state = state;
    start_checks(w, t);
    t->sent[t->sent_count++] = state;
    if (t->sent_count == 1) {
        fake_send_first(w, t);
    }
    if (t->info->executor != NULL && mu_task_state_is_terminal(state) &&
        state != MU_TASK_FINISHED) {
        end_group(w, t);
    }
}

void fake_progress(struct world *w,
                   const char *task_id,
                   const char *doing,
                   uint64_t next_ms)
{
    const struct fake_task *t = fake_task(w, task_id);
    assert_non_null(t);
    if (w->subscribed) {
        send_status(w, task_id, &t->info->agent_id, t->state, NULL, "");
        struct mu_msg *m = &w->inbox.v[w->inbox.count - 1];
        m->heartbeat_ms = next_ms;
        snprintf(m->statuses[0].message, sizeof(m->statuses[0].message), "%s", doing);
    }
}

static void task_drop(struct world *w, struct fake_task *t)
{
    mu_map_remove(&w->tasks, t->info->id.s);
    mu_checks_release(&t->checks);
    mu_check_results_release(&t->results);
    mu_task_info_unref(t->info);
    free(t);
}

static size_t agent_of(struct world *w, const struct mu_agent_id *id)
{
    for (size_t i = 0; i < WORLD_AGENTS; i++) {
        if (strcmp(w->agents[i].id.s, id->s) == 0) {
            return i;
        }
    }
    return WORLD_AGENTS;
}

static void free_of(struct world *w, size_t agent, struct mu_resources *out)
{
    const struct mu_executor_info *lingering = w->agents[agent].lingering;
    mu_resources_copy(out, &w->agents[agent].total);
    if (lingering != NULL) {
        assert_int_equal(mu_resources_subtract(out, &lingering->resources, NULL), 0);
    }
    mu_map_foreach (e, &w->tasks) {
        struct fake_task *t = e->value;
        if (t->agent == agent && !mu_task_state_is_terminal(t->state)) {
            assert_int_equal(mu_resources_subtract(out, &t->info->resources, NULL), 0);
            if (t->pays_executor && t->info->executor != lingering) {
                const struct mu_resources *own = &t->info->executor->resources;
                assert_int_equal(mu_resources_subtract(out, own, NULL), 0);
            }
        }
    }
}

/* Like the real master, do not offer this agent's resources for the time in m, unless
 * more resources become free. If nothing was launched, the time is at least one
 * allocation interval. */
static void refuse(struct world *w, struct fake_agent *a, const struct mu_msg *m)
{
    bool launches = m->task_count > 0 || m->operation_count > 0;
    uint64_t least_ms = launches ? 0 : FAKE_INTERVAL_MS;
    a->is_offered = false;
    a->refusing_roles |= 1u << a->role;
    a->refused_until_ms =
        w->now.mono_ms + (m->refuse_ms > least_ms ? m->refuse_ms : least_ms);
}

/* Choose the role for the agent's next offer. As in the real master, each role has its
 * own refusals. */
static bool choose_role(const struct world *w, struct fake_agent *a)
{
    size_t count = w->roles.count > 0 ? w->roles.count : 1;
    uint32_t closed = a->refusing_roles | w->suppressed_roles | w->starved_roles;
    for (size_t i = 1; i <= count; i++) {
        if ((closed & (1u << ((a->role + i) % count))) == 0) {
            a->role = (a->role + i) % count;
            return true;
        }
    }
    return false;
}

static uint32_t roles_named(const struct world *w, const struct mu_msg *m)
{
    uint32_t mask = 0;
    for (size_t i = 0; i < m->roles.count; i++) {
        size_t k = 0;
        while (k < w->roles.count && strcmp(w->roles.v[k], m->roles.v[i]) != 0) {
            k++;
        }
        assert_true(k < w->roles.count); /* the real master would drop the message */
        mask |= 1u << k;
    }
    return m->roles.count > 0 ? mask : (1u << w->roles.count) - 1;
}

static void take_roles(struct world *w, const struct mu_msg *m)
{
    mu_strings_release(&w->roles);
    mu_strings_copy(&w->roles, &m->framework->roles);
    w->suppressed = false;
    w->suppressed_roles = 0;
    for (size_t i = 0; i < WORLD_AGENTS; i++) {
        w->agents[i].refusing_roles = 0;
    }
}

void fake_offers(struct world *w)
{
    for (size_t i = 0; i < WORLD_AGENTS; i++) {
        struct fake_agent *a = &w->agents[i];
        if (w->offer_nothing || !w->subscribed || w->suppressed || !a->is_up ||
            !a->is_known || a->is_offered || a->is_drained || a->silence != 0) {
            continue;
        }
        struct mu_offer o = {.agent_id = a->id,
                             .abilities = a->is_old ? 0 : MU_ABILITIES | MU_GETS_SECRETS};
        free_of(w, i, &o.resources);
        if (a->refused_until_ms <= w->now.mono_ms ||
            !mu_resources_contains(&a->offered, &o.resources)) {
            a->refusing_roles = 0;
        }
        if (!choose_role(w, a)) {
            mu_offer_release(&o);
            continue;
        }
        mu_resources_copy(&a->offered, &o.resources);
        for (size_t k = 0; w->roles.count > 0 && k < a->offered.count; k++) {
            const struct mu_resources one = {.v = &a->offered.v[k], .count = 1, .cap = 1};
            if (!reservation_has_role(one.v->role, "*") &&
                !reservation_has_role(one.v->role, w->roles.v[a->role])) {
                assert_int_equal(mu_resources_subtract(&o.resources, &one, NULL), 0);
            }
        }
        snprintf(o.id.s, sizeof(o.id.s), "O%llu", (unsigned long long)++w->next_offer);
        o.hostname = mu_xstrdup(a->host);
        o.ip = mu_xstrdup("10.0.0.1");
        o.unavailable = a->unavailable;
        o.role = w->roles.count > 0 ? mu_xstrdup(w->roles.v[a->role]) : NULL;
        mu_pairs_copy(&o.attributes, &a->attributes);
        a->offer = o.id;
        a->is_offered = true;
        mu_msg_add_offer(to_scheduler(w, MU_MSG_OFFERS), &o);
        mu_offer_release(&o);
    }
}

int fake_list_agents(
    void *arg, uint32_t type, const char *key, mu_row_cb cb, void *cb_arg)
{
    struct world *w = arg;
    for (size_t i = 0; i < WORLD_AGENTS && type == MU_Q_AGENTS; i++) {
        if (key != NULL && strcmp(key, w->agents[i].id.s) != 0) {
            continue;
        }
        struct mu_resources used = {0};
        mu_map_foreach (e, &w->tasks) {
            const struct fake_task *t = e->value;
            if (t->agent == i && !mu_task_state_is_terminal(t->state)) {
                assert_int_equal(mu_resources_add(&used, &t->info->resources, NULL), 0);
            }
        }
        const struct mu_resources *total = &w->agents[i].total;
        cb(cb_arg, &(struct mu_agent_row){.id = w->agents[i].id.s,
                                          .hostname = w->agents[i].host,
                                          .version = w->agents[i].is_old ? "0.6.0" : NULL,
                                          .connected = w->agents[i].is_up,
                                          .deactivated = w->agents[i].is_drained,
                                          .reregistered_ms = w->agents[i].has_returned,
                                          .total = total,
                                          .total_detailed = total,
                                          .used_detailed = &used});
        mu_resources_release(&used);
    }
    return type == MU_Q_AGENTS ? WORLD_AGENTS : 0;
}

void fake_host_state(struct world *w, size_t agent)
{
    struct fake_agent *a = &w->agents[agent];
    if (!a->is_up || !a->is_known || !w->subscribed || w->cfg.has_remote_master) {
        return;
    }
    uint32_t can = MU_ABILITIES & ~(a->lacks_fetcher ? (uint32_t)MU_CAN_PREPARE : 0u);
    struct mu_msg *m = to_scheduler(w, MU_MSG_HOST_STATE);
    mu_msg_add_offer(
        m, &(struct mu_offer){.agent_id = a->id,
                              .hostname = a->host,
                              .abilities = can | (a->is_old ? 0u : MU_GETS_SECRETS),
                              .resources = a->total,
                              .attributes = a->attributes,
                              .unavailable = a->unavailable});
    m->latest_state = MU_HOST_IS_CONNECTED | (a->is_drained ? 0u : MU_HOST_TAKES_TASKS) |
                      (a->has_others ? MU_HOST_HAS_OTHERS : 0u);
    m->latest_state = a->silence != 0 ? a->silence : m->latest_state;
}

/* Send an inverse offer, which asks the scheduler to move its tasks off the agent. */
static void ask_to_leave(struct world *w, size_t agent)
{
    struct fake_agent *a = &w->agents[agent];
    struct mu_offer o = {.agent_id = a->id, .unavailable = a->unavailable};
    snprintf(o.id.s, sizeof(o.id.s), "I%zu", agent);
    mu_msg_add_offer(to_scheduler(w, MU_MSG_INVERSE_OFFERS), &o);
    w->inverse_offers++;
}

void fake_drain(struct world *w, size_t agent)
{
    struct fake_agent *a = &w->agents[agent];
    if (a->is_offered) {
        mu_msg_add_offer_id(to_scheduler(w, MU_MSG_RESCIND), &a->offer);
        a->is_offered = false;
    }
    a->is_drained = true;
    fake_host_state(w, agent);
    ask_to_leave(w, agent);
}

void fake_maintenance(struct world *w, size_t agent, uint64_t in_ms, uint64_t length_ms)
{
    w->agents[agent].unavailable = (struct mu_unavailability){
        .is_set = true,
        .start_ns = (w->now.wall_ms + (int64_t)in_ms) * 1000000,
        .duration_ns = length_ms * 1000000,
    };
    ask_to_leave(w, agent);
}

void fake_reactivate(struct world *w, size_t agent)
{
    struct mu_offer_id id;
    snprintf(id.s, sizeof(id.s), "I%zu", agent);
    w->agents[agent].is_drained = false;
    fake_host_state(w, agent);
    if (w->subscribed) {
        mu_msg_add_offer_id(to_scheduler(w, MU_MSG_RESCIND_INVERSE), &id);
    }
}

static struct fake_agent *agent_of_offer(struct world *w, const struct mu_msg *m)
{
    assert_int_equal(m->offer_id_count, 1);
    for (size_t i = 0; i < WORLD_AGENTS; i++) {
        if (w->agents[i].is_offered &&
            strcmp(w->agents[i].offer.s, m->offer_ids[0].s) == 0) {
            return &w->agents[i];
        }
    }
    return NULL;
}

static struct fake_task *
launch(struct world *w, const struct mu_task_info *info, size_t agent)
{
    /* The containers of a pod share the record of their instance. */
    mu_auto_free char *key = mu_xasprintf(
        "tasks/%s", info->executor != NULL && info->executor->type == MU_EXECUTOR_GROUP
                        ? info->executor->id.s
                        : info->id.s);
    if (mu_omap_get(&w->records, key) == NULL) {
        fail_msg("task %s was launched before its record was durable", info->id.s);
    }
    assert_null(fake_task(w, info->id.s));
    struct fake_task *t = MU_NEW(struct fake_task);
    t->info = mu_task_info_ref(info);
    t->agent = agent;
    t->state = MU_TASK_STAGING;
    (void)snprintf(t->role, sizeof(t->role), "%s",
                   w->roles.count > 0 ? w->roles.v[w->agents[agent].role] : "*");
    mu_checks_copy(&t->checks, &info->checks);
    mu_map_put(&w->tasks, info->id.s, t);
    w->launched++;
    return t;
}

static void run_new(struct world *w, const struct mu_task_info *info)
{
    struct fake_task *t = fake_task(w, info->id.s);
    struct fake_agent *a = &w->agents[t->agent];
    if (a->fails_at != NULL && strcmp(a->fails_at, info->command.value) == 0) {
        a->failures++;
        t->has_failed_launch = !a->hangs;
        fake_update(w, info->id.s, a->hangs ? MU_TASK_STARTING : MU_TASK_FAILED);
        return;
    }
    if (w->auto_run) {
        fake_update(w, info->id.s,
                    w->run_state == 'f' ? MU_TASK_FAILED : MU_TASK_RUNNING);
    }
}

static void drop_tasks(struct world *w, const struct mu_task_info **tasks, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        send_status(w, tasks[i]->id.s, &tasks[i]->agent_id, MU_TASK_DROPPED, NULL,
                    "REASON_INVALID_OFFERS");
    }
}

static void take(struct fake_agent *a, const struct mu_resources *r)
{
    assert_int_equal(mu_resources_subtract(&a->offered, r, NULL), 0);
}

/* Launch the tasks. The resources of a group's executor are charged to its first task. */
static void launch_all(struct world *w,
                       struct fake_agent *a,
                       const struct mu_task_info **tasks,
                       size_t count)
{
    for (size_t i = 0; i < count; i++) {
        assert_string_equal(tasks[i]->agent_id.s, a->id.s);
        take(a, &tasks[i]->resources);
        struct fake_task *t = launch(w, tasks[i], (size_t)(a - w->agents));
        t->pays_executor = i == 0 && tasks[i]->executor != NULL;
        if (t->pays_executor) {
            take(a, &tasks[i]->executor->resources);
        }
    }
}

/* Reserve resources or create volumes, or undo that. */
static void convert(struct world *w, struct fake_agent *a, const struct mu_operation *op)
{
    if (op->restore.count > 0 && w->fails_restores) {
        return;
    }
    w->volumes_restored += op->restore.count;
    if (op->type == MU_OPERATION_DESTROY) {
        *(op->keep_for != NULL ? &w->volumes_kept : &w->volumes_destroyed) +=
            op->resources.count;
    }
    struct mu_resources from = {0}, to = {0};
    struct mu_error err;
    int rc = operation_conversion(op, &from, &to, &err);
    rc = rc == 0 ? resources_convert(&a->total, &from, &to, &err) : rc;
    rc = rc == 0 ? resources_convert(&a->offered, &from, &to, &err) : rc;
    if (rc != 0) {
        fail_msg("operation %u: %s", op->type, err.text);
    }
    mu_resources_release(&from);
    mu_resources_release(&to);
}

static bool is_launch(const struct mu_operation *op)
{
    return op->type == 0 || op->type == MU_OPERATION_LAUNCH ||
           op->type == MU_OPERATION_LAUNCH_GROUP;
}

static void on_accept(struct world *w, const struct mu_msg *m)
{
    struct fake_agent *a = agent_of_offer(w, m);
    w->accepts++;
    w->last_refuse_ms = m->refuse_ms;
    if (w->ignore_accepts) {
        return;
    }
    /* A message has either tasks or operations. */
    const struct mu_operation plain = {.tasks = m->tasks, .task_count = m->task_count};
    const struct mu_operation *ops = m->operation_count > 0 ? m->operations : &plain;
    size_t count = m->operation_count > 0 ? m->operation_count : 1;
    for (size_t i = 0; i < count; i++) {
        if (a == NULL) {
            drop_tasks(w, ops[i].tasks, ops[i].task_count);
        } else if (is_launch(&ops[i])) {
            launch_all(w, a, ops[i].tasks, ops[i].task_count);
        } else if (!w->drops_operations) {
            convert(w, a, &ops[i]);
        }
    }
    if (a == NULL) {
        return;
    }
    refuse(w, a, m);
    for (size_t i = 0; i < count; i++) {
        for (size_t k = 0; k < ops[i].task_count; k++) {
            run_new(w, ops[i].tasks[k]);
        }
    }
}

static void on_kill(struct world *w, const struct mu_msg *m)
{
    struct fake_task *t = fake_task(w, m->task_id.s);
    size_t agent = agent_of(w, &m->agent_id);
    w->kills++;
    if (w->ignore_kills || (t != NULL && w->agents[t->agent].silence != 0)) {
        return;
    }
    if (t != NULL && w->agents[t->agent].is_up && w->agents[t->agent].is_known) {
        if (w->kill_takes_ms == 0) {
            fake_update(w, m->task_id.s, MU_TASK_KILLED);
        } else {
            /* As on an agent, a repeated KILL can only shorten the time. */
            bool is_cut = m->has_grace && m->grace_ms < w->kill_takes_ms;
            uint64_t at_ms = w->now.mono_ms + (is_cut ? m->grace_ms : w->kill_takes_ms);
            t->dies_ms = t->dies_ms == 0 || at_ms < t->dies_ms ? at_ms : t->dies_ms;
        }
    } else if (t == NULL && agent < WORLD_AGENTS) {
        send_status(w, m->task_id.s, &m->agent_id,
                    w->agents[agent].is_known ? MU_TASK_GONE : MU_TASK_UNKNOWN, NULL,
                    "REASON_RECONCILIATION");
    }
}

static void on_set_checks(struct world *w, const struct mu_msg *m)
{
    struct fake_task *t = fake_task(w, m->task_id.s);
    w->set_checks++;
    if (t != NULL) {
        mu_checks_copy(&t->checks, &m->checks);
    }
}

/* Start the checks of the agent's running tasks. The real master also sends the checks to
 * an agent that returns with a version that can run them. */
void fake_upgrade(struct world *w, size_t agent)
{
    w->agents[agent].is_old = false;
    mu_map_foreach (e, &w->tasks) {
        struct fake_task *t = e->value;
        if (t->agent == agent && t->state == MU_TASK_RUNNING) {
            start_checks(w, t);
            send_status(w, t->info->id.s, &t->info->agent_id, t->state, NULL, "");
        }
    }
}

static void on_reconcile(struct world *w, const struct mu_msg *m)
{
    w->reconciles++;
    for (size_t i = 0; i < m->status_count; i++) {
        const struct mu_task_status *q = &m->statuses[i];
        struct fake_task *t = fake_task(w, q->task_id.s);
        size_t agent = agent_of(w, &q->agent_id);
        uint32_t state = MU_TASK_UNKNOWN;
        if (agent < WORLD_AGENTS && w->agents[agent].is_gone) {
            state = MU_TASK_GONE_BY_OPERATOR;
        } else if (agent < WORLD_AGENTS && w->agents[agent].is_known) {
            state = t == NULL                    ? MU_TASK_GONE
                    : !w->agents[t->agent].is_up ? MU_TASK_UNREACHABLE
                    : t->sent_count > 0          ? t->sent[0]
                                                 : t->state;
        } else if (!w->forgetful) {
            /* The agent is in the master's registry but has not registered again, so the
             * master does not answer. */
            continue;
        }
        send_status(w, q->task_id.s, &q->agent_id, state, NULL, "REASON_RECONCILIATION");
    }
    if (m->status_count > 0) {
        return;
    }
    mu_map_foreach (e, &w->tasks) {
        struct fake_task *t = e->value;
        if (w->agents[t->agent].is_known && w->agents[t->agent].is_up) {
            send_status(w, t->info->id.s, &t->info->agent_id,
                        t->sent_count > 0 ? t->sent[0] : t->state, NULL,
                        "REASON_RECONCILIATION");
        }
    }
}

static void on_acknowledge(struct world *w, const struct mu_msg *m)
{
    struct fake_task *t = fake_task(w, m->task_id.s);
    w->acks++;
    if (t == NULL || strcmp(t->uuid.s, m->uuid.s) != 0) {
        return;
    }
    bool terminal = mu_task_state_is_terminal(t->sent[0]);
    memmove(&t->sent[0], &t->sent[1], (t->sent_count - 1) * sizeof(t->sent[0]));
    t->sent_count--;
    t->uuid = (struct mu_uuid){0};
    t->in_flight = false;
    if (terminal) {
        mu_auto_free char *key = mu_xasprintf("tasks/%s", m->task_id.s);
        if (mu_omap_get(&w->records, key) != NULL) {
            fail_msg("end of %s acknowledged before its record was removed",
                     m->task_id.s);
        }
        task_drop(w, t);
        return;
    }
    fake_send_first(w, t);
}

static void set_agent(struct mu_msg *m, struct fake_agent *a)
{
    const struct mu_agent_info info = {.id = a->id,
                                       .hostname = a->host,
                                       .resources = a->total,
                                       .attributes = a->attributes};
    mu_msg_set_agent(m, &info);
}

static bool runs_on(const struct world *w, const struct fake_task *t, size_t agent)
{
    return t->agent == agent && w->agents[agent].is_up &&
           !mu_task_state_is_terminal(t->state);
}

void fake_report(struct world *w, size_t agent)
{
    struct fake_agent *a = &w->agents[agent];
    if (!a->is_up || !a->is_known || !w->subscribed || w->cfg.has_remote_master) {
        return;
    }
    struct mu_msg *m = to_scheduler(w, MU_MSG_AGENT_REPORT);
    set_agent(m, a);
    m->is_unlisted = a->is_unlisted;
    a->is_unlisted = false;
    if (!MU_ID_EMPTY(w->other_framework)) {
        mu_msg_add_framework(m, &(struct mu_framework_info){.id = w->other_framework});
    }
    mu_map_foreach (e, &w->tasks) {
        if (runs_on(w, e->value, agent)) {
            mu_strings_add(&m->task_ids, e->key);
        }
    }
    fake_host_state(w, agent);
}

static void on_describe(struct world *w, const struct mu_msg *question)
{
    size_t agent = agent_of(w, &question->agent_id);
    assert_false(w->cfg.has_remote_master);
    struct mu_msg *m = to_scheduler(w, MU_MSG_DESCRIPTIONS);
    m->agent_id = question->agent_id;
    if (agent < WORLD_AGENTS) {
        set_agent(m, &w->agents[agent]);
    }
    mu_map_foreach (e, &w->tasks) {
        const struct fake_task *t = e->value;
        if (runs_on(w, t, agent)) {
            mu_msg_add_record(m, &(struct mu_task_record){.info = t->info,
                                                          .state = t->state,
                                                          .results = t->results});
        }
    }
    /* The real master has the descriptions as the agent has sent them. */
    struct mu_buf text;
    mu_buf_init(&text, MU_MESSAGE_MAX);
    message_encode(&text, m);
    mu_msg_release(m);
    assert_int_equal(message_decode(text.data, text.len, m, NULL), 0);
    mu_buf_release(&text);
}

static void on_prepare(struct world *w, const struct mu_msg *question)
{
    size_t agent = agent_of(w, &question->agent_id);
    assert_false(w->cfg.has_remote_master);
    mu_msg_release(&w->last_prepare);
    mu_msg_copy(&w->last_prepare, question);
    w->prepares += question->task_count > 0;
    bool resolves = question->latest_state == MU_PREPARE_RESOLVES;
    uint32_t state = !resolves                ? w->prepared_state
                     : w->resolved_state != 0 ? w->resolved_state
                                              : MU_TASK_FINISHED;
    const char *text = resolves ? w->resolved_text : w->prepared_text;
    if (question->task_count == 0 || state == 0 || agent >= WORLD_AGENTS ||
        !w->agents[agent].is_up || !w->agents[agent].is_known) {
        return;
    }
    if (w->agents[agent].fails_at != NULL) {
        w->agents[agent].failures++;
        state = MU_TASK_FAILED;
    }
    bool cannot = w->agents[agent].is_old || w->agents[agent].lacks_fetcher;
    struct mu_task_status st = {.state = cannot ? MU_TASK_DROPPED : state};
    snprintf(st.message, sizeof(st.message), "%s", text != NULL ? text : "");
    struct mu_msg *m = to_scheduler(w, MU_MSG_PREPARED);
    m->agent_id = question->agent_id;
    m->task_id = question->task_id;
    m->heartbeat_ms = w->prepare_advances;
    m->latest_state = resolves && w->awaits_registry ? MU_PREPARE_RESOLVES : 0;
    m->text = mu_xstrdup(resolves && st.state == MU_TASK_FINISHED ? w->digest : NULL);
    mu_msg_add_status(m, &st);
}

static void on_subscribe(struct world *w, const struct mu_msg *m)
{
    assert_non_null(m->framework);
    struct mu_msg *r = to_scheduler(w, MU_MSG_SUBSCRIBED);
    r->abilities = w->master_abilities;
    if (MU_ID_EMPTY(m->framework->id)) {
        snprintf(r->framework_id.s, sizeof(r->framework_id.s), "F-%04llu",
                 (unsigned long long)w->next_framework++);
    } else {
        r->framework_id = m->framework->id;
    }
    w->subscribed = true;
    take_roles(w, m);
    for (size_t i = 0; i < WORLD_AGENTS; i++) {
        w->agents[i].is_offered = false;
        w->agents[i].refused_until_ms = 0;
        fake_report(w, i);
        if (w->agents[i].is_drained) {
            ask_to_leave(w, i);
        }
    }
    mu_map_foreach (e, &w->tasks) {
        fake_send_first(w, e->value);
    }
}

void fake_on_message(struct world *w, const struct mu_msg *m)
{
    if (m->type == MU_MSG_SUBSCRIBE) {
        on_subscribe(w, m);
    } else if (!w->subscribed) {
        return;
    } else if (m->type == MU_MSG_ACCEPT) {
        on_accept(w, m);
    } else if (m->type == MU_MSG_DECLINE) {
        struct fake_agent *a = agent_of_offer(w, m);
        w->declines++;
        w->last_refuse_ms = m->refuse_ms;
        if (a != NULL) {
            refuse(w, a, m);
        }
    } else if (m->type == MU_MSG_REVIVE) {
        w->revives++;
        w->suppressed_roles &= ~roles_named(w, m);
        w->suppressed = false;
        for (size_t i = 0; i < WORLD_AGENTS; i++) {
            w->agents[i].refused_until_ms = 0;
        }
    } else if (m->type == MU_MSG_SUPPRESS) {
        w->suppresses++;
        w->suppressed_roles |= roles_named(w, m);
        w->suppressed = w->suppressed || m->roles.count == 0;
    } else if (m->type == MU_MSG_KILL) {
        on_kill(w, m);
    } else if (m->type == MU_MSG_SHUTDOWN_EXECUTOR) {
        w->shutdowns++;
    } else if (m->type == MU_MSG_RECONCILE) {
        on_reconcile(w, m);
    } else if (m->type == MU_MSG_DESCRIBE) {
        on_describe(w, m);
    } else if (m->type == MU_MSG_PREPARE) {
        on_prepare(w, m);
    } else if (m->type == MU_MSG_ACKNOWLEDGE) {
        on_acknowledge(w, m);
    } else if (m->type == MU_MSG_SET_CHECKS) {
        on_set_checks(w, m);
    } else if (m->type == MU_MSG_UPDATE_FRAMEWORK) {
        take_roles(w, m);
    } else if (m->type == MU_MSG_ACCEPT_INVERSE) {
        w->promises += m->offer_id_count;
    } else {
        fail_msg("the scheduler sent an unexpected message: %s",
                 mu_msg_type_name(m->type));
    }
}

void fake_unreachable(struct world *w, size_t agent)
{
    w->agents[agent].is_up = false;
    w->agents[agent].is_offered = false;
    mu_map_foreach (e, &w->tasks) {
        struct fake_task *t = e->value;
        if (t->agent == agent) {
            send_status(w, t->info->id.s, &t->info->agent_id, MU_TASK_UNREACHABLE, NULL,
                        "REASON_AGENT_REMOVED");
        }
    }
    if (w->cfg.query_master != NULL) { /* only these tests care about idle hosts */
        to_scheduler(w, MU_MSG_FAILURE)->agent_id = w->agents[agent].id;
    }
}

void fake_reachable(struct world *w, size_t agent)
{
    w->agents[agent].is_up = true;
    w->agents[agent].is_known = true;
    fake_report(w, agent);
    mu_map_foreach (e, &w->tasks) {
        struct fake_task *t = e->value;
        if (t->agent != agent) {
            continue;
        }
        uint32_t state = t->sent_count > 0 ? t->sent[0] : t->state;
        send_status(w, t->info->id.s, &t->info->agent_id, state, NULL,
                    "REASON_AGENT_REREGISTERED");
        fake_send_first(w, t);
    }
}

size_t fake_count(struct world *w, const char *app_id, bool running, const char *command)
{
    size_t n = 0;
    mu_map_foreach (e, &w->tasks) {
        struct fake_task *t = e->value;
        bool counts =
            running ? t->state == MU_TASK_RUNNING : !mu_task_state_is_terminal(t->state);
        n += counts && is_of(t, app_id) &&
             (command == NULL || strcmp(t->info->command.value, command) == 0);
    }
    return n;
}

const char *fake_nth(struct world *w, const char *app_id, size_t n)
{
    mu_map_foreach (e, &w->tasks) {
        struct fake_task *t = e->value;
        if (is_of(t, app_id) && !mu_task_state_is_terminal(t->state) && n-- == 0) {
            return t->info->id.s;
        }
    }
    fail_msg("app %s has fewer live tasks than the test expects", app_id);
    return NULL;
}
