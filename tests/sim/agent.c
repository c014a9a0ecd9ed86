/* Agents: the real state machine, with a simulated journal, simulated containers, and a
 * simulated connection to the master's process. */
#include "sim.h"

#include <errno.h>
#include <signal.h>
#include <string.h>

#include "agent/codec/agent_json.h"
#include "codec/message_json.h"
#include "jobs.h"

static void connect_later(struct sim *s, size_t i);

bool sim_agent_runs(const struct sim *s, const struct event *e)
{
    return s->agents[e->agent].up && e->gen == s->agents[e->agent].gen;
}

struct event *sim_agent_later(struct sim *s,
                              size_t i,
                              uint64_t delay,
                              const char *name,
                              void (*run)(struct sim *s, struct event *e))
{
    struct event *e = sim_later(s, delay, name, run);
    e->agent = i;
    e->gen = s->agents[i].gen;
    return e;
}

#define LOOK_AGAIN_MS 1000u /* the poll interval while no master leads */

/* ---- the connection ---- */

static void on_agent_told(struct sim *s, struct event *e)
{
    struct agent_node *n = &s->agents[e->agent];
    if (sim_agent_runs(s, e) && n->conn.gen == e->number) {
        struct agent_event ev = {.type = AGENT_EV_MASTER, .link = 0};
        sim_agent_step(s, e->agent, &ev);
        connect_later(s, e->agent);
    }
}

static void on_master_told(struct sim *s, struct event *e)
{
    struct master_node *n = &s->masters[e->master];
    if (n->up && e->number == n->gen && n->frozen_until > s->now.mono_ms) {
        struct event *again =
            sim_later(s, n->frozen_until - s->now.mono_ms, e->name, on_master_told);
        again->master = e->master;
        again->link = e->link;
        again->number = e->number;
        return;
    }
    if (e->number == n->gen) {
        sim_master_link_closed(s, e->master, e->link);
    }
}

void sim_agent_cut(struct sim *s, size_t i)
{
    struct agent_node *n = &s->agents[i];
    if (s->links != NULL) {
        s->cuts++;
        sim_link_cut(s, i);
    }
    if (!n->conn.open) {
        return;
    }
    s->cuts++;
    n->conn.open = false;
    sim_note(s, "agent %zu: connection cut", i);
    if (n->conn.master_link != 0) {
        struct event *e =
            sim_later(s, sim_rand(s, 0, 500), "link_closed", on_master_told);
        e->link = n->conn.master_link;
        e->master = n->conn.master;
        e->number = n->conn.master_gen;
    }
    if (n->up) {
        sim_agent_later(s, i, sim_rand(s, 0, 500), "link_down", on_agent_told)->number =
            n->conn.gen;
    }
}

static void on_closed(struct sim *s, struct event *e)
{
    if (s->agents[e->agent].conn.gen == e->number) {
        sim_agent_cut(s, e->agent);
    }
}

void sim_agent_close(struct sim *s, size_t i)
{
    struct conn *c = &s->agents[i].conn;
    if (s->links != NULL) {
        sim_link_close(s, i);
        return;
    }
    c->master_link = 0;
    /* Only the seeds for jobs need a last message: it shuts the agent down. */
    if (s->jobs == NULL || c->to_agent_at < s->now.mono_ms) {
        sim_agent_cut(s, i);
        return;
    }
    c->is_closing = true;
    sim_agent_later(s, i, c->to_agent_at - s->now.mono_ms, "closed", on_closed)->number =
        c->gen;
}

static void on_connect(struct sim *s, struct event *e)
{
    struct agent_node *n = &s->agents[e->agent];
    if (!sim_agent_runs(s, e)) {
        return;
    }
    n->connecting = false;
    size_t k = n->leader;
    if (k == MASTERS_MAX || !sim_leads(s, k) || sim_is_cut(s, k) ||
        sim_apart(s, k, SIM_AGENT(e->agent)) || n->silent_until > s->now.mono_ms) {
        n->backoff_ms = n->backoff_ms * 2 > 2000 ? 2000 : n->backoff_ms * 2;
        connect_later(s, e->agent);
        return;
    }
    n->backoff_ms = 100;
    n->conn = (struct conn){.master = k,
                            .master_gen = s->masters[k].gen,
                            .agent_link = ++n->last_link,
                            .gen = n->conn.gen + 1,
                            .opened_at = s->now.mono_ms,
                            .open = true};
    struct agent_event ev = {.type = AGENT_EV_MASTER, .link = n->conn.agent_link};
    sim_agent_step(s, e->agent, &ev);
}

static void connect_later(struct sim *s, size_t i)
{
    if (!s->agents[i].connecting) {
        s->agents[i].connecting = true;
        sim_agent_later(s, i, s->agents[i].backoff_ms, "connect", on_connect);
    }
}

static void on_to_master(struct sim *s, struct event *e)
{
    struct agent_node *n = &s->agents[e->agent];
    if (n->conn.gen != e->number || !n->conn.open || n->conn.is_closing) {
        return; /* the message was lost with its connection */
    }
    size_t k = n->conn.master;
    struct master_node *master = &s->masters[k];
    if (master->up && master->gen == n->conn.master_gen &&
        master->frozen_until > s->now.mono_ms) { /* the message waits in the socket */
        struct event *again =
            sim_later(s, master->frozen_until - s->now.mono_ms, e->name, on_to_master);
        struct mu_heap_node node = again->node;
        *again = *e;
        again->node = node;
        e->bytes = (struct mu_buf){0};
        return;
    }
    if (!sim_leads(s, k) || master->gen != n->conn.master_gen) {
        sim_agent_cut(s, e->agent);
        return;
    }
    if (n->conn.master_link == 0) {
        n->conn.master_link = ++s->last_link;
    }
    struct mu_msg m;
    struct mu_error err;
    if (message_decode(e->bytes.data, e->bytes.len, &m, &err) < 0) {
        sim_fail(s, "message of agent %zu: %s", e->agent, err.text);
        return;
    }
    sim_master_message(s, k, n->conn.master_link, &m);
    if (sim_chance(s, s->faults.duplicate)) {
        sim_master_message(s, k, n->conn.master_link, &m);
    }
    mu_msg_release(&m);
}

static void send(struct sim *s, size_t i, struct agent_effect *fx);

/* The agent's driver answers PREPARE, and its machine never sees that message. */
void sim_agent_hear(struct sim *s, size_t i, uint64_t link, const struct mu_msg *m)
{
    struct agent_effect fx = {.type = AGENT_FX_SEND, .link = link};
    if (m->type != MU_MSG_PREPARE) {
        sim_agent_step(
            s, i,
            &(struct agent_event){.type = AGENT_EV_MESSAGE, .link = link, .msg = m});
    } else if (sim_ahead_hear(s, i, m, &fx.msg)) {
        send(s, i, &fx);
        mu_msg_release(&fx.msg);
    }
}

void sim_agent_note_leader(
    struct sim *s, size_t i, const struct mu_msg *m, uint64_t epoch, bool keeps_link)
{
    struct agent_node *n = &s->agents[i];
    if (keeps_link && (m->type == MU_MSG_REGISTERED || m->type == MU_MSG_REREGISTERED)) {
        sim_check_leaves(s, i, m->epoch);
        n->newest_epoch = m->epoch;
    }
    if (epoch == n->newest_epoch) {
        n->newest_at = s->now.mono_ms;
    }
}

static void on_to_agent(struct sim *s, struct event *e)
{
    struct agent_node *n = &s->agents[e->agent];
    if (!sim_agent_runs(s, e) || n->conn.gen != e->number || !n->conn.open) {
        return;
    }
    struct mu_msg m;
    struct mu_error err;
    if (message_decode(e->bytes.data, e->bytes.len, &m, &err) < 0) {
        sim_fail(s, "message to agent %zu: %s", e->agent, err.text);
        return;
    }
    for (int times = sim_chance(s, s->faults.duplicate) ? 2 : 1;
         times > 0 && sim_agent_runs(s, e); times--) {
        sim_agent_hear(s, e->agent, n->conn.agent_link, &m);
    }
    sim_agent_note_leader(s, e->agent, &m, e->token,
                          n->conn.open && n->conn.gen == e->number);
    mu_msg_release(&m);
}

/* Deliver m after a short delay and after all earlier messages. During a partition, m is
 * lost. */
static void transmit(struct sim *s,
                     size_t i,
                     const struct mu_msg *m,
                     uint64_t *last_at,
                     const char *name,
                     void (*run)(struct sim *s, struct event *e))
{
    struct agent_node *n = &s->agents[i];
    sim_note(s, "%s %zu %s %s", name, i, mu_msg_type_name((enum mu_msg_type)m->type),
             m->status_count > 0
                 ? mu_task_state_name((enum mu_task_state)m->statuses[0].state)
                 : "");
    if (sim_chance(s, s->faults.cut)) {
        sim_agent_cut(s, i);
        return;
    }
    if (n->silent_until > s->now.mono_ms || sim_is_cut(s, n->conn.master) ||
        sim_apart(s, n->conn.master, SIM_AGENT(i))) {
        return;
    }
    uint64_t at = s->now.mono_ms + sim_rand(s, 0, 20);
    *last_at = at > *last_at ? at : *last_at;
    struct event *e = sim_agent_later(s, i, *last_at - s->now.mono_ms, name, run);
    e->number = n->conn.gen;
    e->token = s->masters[n->conn.master].epoch;
    mu_buf_init(&e->bytes, MU_MESSAGE_MAX);
    message_encode(&e->bytes, m);
}

static void on_leader_told(struct sim *s, struct event *e);

static void look_again_later(struct sim *s, size_t i)
{
    sim_agent_later(s, i, LOOK_AGAIN_MS, "leader", on_leader_told)->number = 1;
}

/* The agent's leader detector reports the leader. If the agent is connected to another
 * master, it closes that connection. */
static void on_leader_told(struct sim *s, struct event *e)
{
    struct agent_node *n = &s->agents[e->agent];
    size_t leader = sim_election_leader(s);
    if (!sim_agent_runs(s, e) || (e->number != 0 && n->leader != MASTERS_MAX)) {
        return; /* the process has ended, or the agent needs no poll: it has a leader */
    }
    if (leader == MASTERS_MAX) {
        look_again_later(s, e->agent);
        return;
    }
    n->leader = leader;
    if (sim_chance(s, s->faults.stale_detector)) {
        /* The agent's ZooKeeper server lags behind and still names an older leader. */
        n->leader = sim_rand(s, 0, s->master_count - 1);
        sim_agent_later(s, e->agent, sim_rand(s, 200, 20000), "leader", on_leader_told);
    }
    if (s->links != NULL) {
        sim_link_name_leader(s, e->agent, n->leader);
    } else if (n->conn.open && (n->conn.master != n->leader ||
                                n->conn.master_gen != s->masters[n->leader].gen)) {
        sim_agent_cut(s, e->agent);
    }
}

void sim_agent_new_leader(struct sim *s, size_t i)
{
    if (s->agents[i].up) {
        sim_agent_later(s, i, sim_rand(s, 1, 200), "leader", on_leader_told);
    }
}

void sim_agent_deliver(struct sim *s, size_t i, const struct mu_msg *m)
{
    if (s->links != NULL) {
        sim_link_deliver(s, i, m);
    } else {
        transmit(s, i, m, &s->agents[i].conn.to_agent_at, "to_agent", on_to_agent);
    }
}

/* ---- containers ---- */

struct container *sim_container(struct sim *s, size_t i, const char *id)
{
    for (size_t k = 0; k < s->agents[i].containers.count; k++) {
        if (strcmp(s->agents[i].containers.v[k]->id.s, id) == 0) {
            return s->agents[i].containers.v[k];
        }
    }
    return NULL;
}

static void on_exited(struct sim *s, struct event *e)
{
    struct container *c = sim_container(s, e->agent, e->id.s);
    if (sim_agent_runs(s, e) && c != NULL && c->ended) {
        struct agent_event ev = {
            .type = AGENT_EV_EXITED, .container_id = &e->id, .exit = &c->exit};
        sim_agent_step(s, e->agent, &ev);
    }
}

static void end_container(struct sim *s,
                          size_t i,
                          struct container *c,
                          int wait_status,
                          bool oom,
                          const char *message)
{
    if (!c->running) {
        return;
    }
    c->running = false;
    c->ended = true;
    c->run_number++;
    c->exit = (struct mu_container_exit){.struct_size = sizeof(c->exit),
                                         .has_status = true,
                                         .wait_status = wait_status,
                                         .oom = oom,
                                         .message = message};
    sim_note(s, "container of %s ends: %s", c->task.s, message);
    if (s->jobs != NULL) {
        sim_jobs_note_end(s, c);
    }
    if (wait_status != 0) {
        sim_container_lost(s, c->task.s);
    }
    if (s->agents[i].up) {
        sim_agent_later(s, i, sim_rand(s, 0, 20), "exited", on_exited)->id = c->id;
    }
}

void sim_container_end(
    struct sim *s, size_t i, struct container *c, int wait_status, const char *message)
{
    end_container(s, i, c, wait_status, false, message);
}

static void on_own_end(struct sim *s, struct event *e)
{
    struct container *c = sim_container(s, e->agent, e->id.s);
    if (c != NULL && c->running && c->run_number == e->number && !s->faults_over) {
        bool oom = sim_rand(s, 0, 9) == 0;
        end_container(s, e->agent, c, oom ? SIGKILL : (int)sim_rand(s, 0, 3) << 8, oom,
                      "by itself");
    }
}

static void on_launched(struct sim *s, struct event *e)
{
    if (!sim_agent_runs(s, e)) {
        return;
    }
    static const struct mu_container_status status = {
        .struct_size = sizeof(status), .ip = "10.0.0.9", .pid = 1, .detail = ""};
    struct agent_event ev = {.type = AGENT_EV_LAUNCHED,
                             .container_id = &e->id,
                             .status = e->status,
                             .text = e->status < 0 ? "no such image" : "",
                             .container = e->status < 0 ? NULL : &status};
    sim_agent_step(s, e->agent, &ev);
}

static void launch(struct sim *s, size_t i, const struct agent_effect *fx)
{
    struct agent_node *n = &s->agents[i];
    struct container *c = sim_container(s, i, fx->container_id.s);
    int status = sim_chance(s, s->faults.launch_fails) ? -ENOENT : 0;
    if (status < 0) {
        sim_container_lost(s, fx->task->id.s);
    }
    if (c == NULL) {
        c = MU_NEW(struct container);
        c->id = fx->container_id;
        c->task = fx->task->id;
        (void)snprintf(c->cmd, sizeof(c->cmd), "%s",
                       fx->task->command.value == NULL ? "" : fx->task->command.value);
        mu_resources_copy(&c->needs, &fx->task->resources);
        sim_add_shared_volumes(fx->task, &c->needs);
        MU_VEC_PUSH(&n->containers, c);
    }
    if (status == 0) {
        c->starts++;
        n->total_starts++;
        c->running = true;
        sim_note(s, "container of %s starts on agent %zu", c->task.s, i);
        sim_check_start(s, i, c);
        if (s->jobs != NULL) {
            sim_jobs_check_start(s, i, c, fx->task);
        }
        sim_check_volumes(s, i, c);
        sim_program_start(s, i, c, fx->task);
        if (c->starts > 1) {
            sim_fail(s, "container %s of %s is started %u times", c->id.s, c->task.s,
                     c->starts);
        }
        if (strncmp(c->cmd, "flaky", 5) == 0 && !s->faults_over) {
            struct event *end =
                sim_later(s, sim_rand(s, 100, 60000), "own_end", on_own_end);
            end->agent = i;
            end->id = c->id;
            end->number = c->run_number;
        }
    }
    struct event *e =
        sim_agent_later(s, i,
                        sim_chance(s, s->faults.slow_launch) ? sim_rand(s, 1000, 30000)
                                                             : sim_rand(s, 1, 50),
                        "launched", on_launched);
    e->id = fx->container_id;
    e->status = status;
}

static void on_chosen(struct sim *s, struct event *e)
{
    if (sim_agent_runs(s, e)) {
        struct agent_event ev = {.type = AGENT_EV_CHOSEN,
                                 .container_id = &e->id,
                                 .status = e->status,
                                 .text = e->status < 0 ? "nobody takes it" : "fake"};
        sim_agent_step(s, e->agent, &ev);
    }
}

static void on_prepared(struct sim *s, struct event *e)
{
    if (sim_agent_runs(s, e)) {
        struct agent_event ev = {.type = AGENT_EV_PREPARED,
                                 .container_id = &e->id,
                                 .status = e->status,
                                 .text = e->status < 0 ? "fetch failed" : ""};
        sim_agent_step(s, e->agent, &ev);
    }
}

static void on_removed(struct sim *s, struct event *e)
{
    if (sim_agent_runs(s, e)) {
        struct agent_event ev = {.type = AGENT_EV_REMOVED, .text = mu_buf_str(&e->bytes)};
        sim_agent_step(s, e->agent, &ev);
    }
}

static void on_destroyed(struct sim *s, struct event *e)
{
    if (sim_agent_runs(s, e)) {
        struct agent_event ev = {.type = AGENT_EV_DESTROYED,
                                 .container_id = &e->id,
                                 .status = e->status,
                                 .text = e->status < 0 ? "device is busy" : ""};
        sim_agent_step(s, e->agent, &ev);
    }
}

static void destroy(struct sim *s, size_t i, const struct agent_effect *fx)
{
    struct container *c = sim_container(s, i, fx->container_id.s);
    int status = sim_chance(s, s->faults.destroy_fails) ? -EBUSY : 0;
    if (c != NULL) {
        sim_check_stop(s, c, "destroyed");
        end_container(s, i, c, SIGKILL, false, "destroyed");
        c->removed = c->removed || status == 0;
    }
    struct event *e =
        sim_agent_later(s, i, sim_rand(s, 1, 100), "destroyed", on_destroyed);
    e->id = fx->container_id;
    e->status = status;
}

static void signal_container(struct sim *s, size_t i, const struct agent_effect *fx)
{
    struct container *c = sim_container(s, i, fx->container_id.s);
    if (c != NULL && c->running) {
        sim_check_stop(s, c, "a signal");
        if (sim_rand(s, 0, 3) != 0) { /* one in four ignores SIGTERM */
            end_container(s, i, c, SIGTERM, false, "by SIGTERM");
        }
    }
}

/* ---- recovery ---- */

struct recovery {
    struct sim *s;
    size_t i;
    MU_VEC(struct mu_container_id) known;
};

static void take_known(void *arg, const char *by, const struct mu_container_known *k)
{
    (void)by;
    struct recovery *r = arg;
    MU_VEC_PUSH(&r->known, k->spec.id);
}

static void on_recovered(struct sim *s, struct event *e)
{
    if (!sim_agent_runs(s, e)) {
        return;
    }
    struct agent_node *n = &s->agents[e->agent];
    struct recovery r = {.s = s, .i = e->agent};
    (void)agent_known(n->a, take_known, &r);
    /* Destroy orphans: their task has ended, but a crash interrupted their removal. */
    for (size_t k = 0; k < n->containers.count; k++) {
        struct container *c = n->containers.v[k];
        bool known = false;
        for (size_t j = 0; j < r.known.count; j++) {
            known = known || strcmp(r.known.v[j].s, c->id.s) == 0;
        }
        if (!known) {
            sim_check_stop(s, c, "destroyed as an orphan");
            end_container(s, e->agent, c, SIGKILL, false, "destroyed as an orphan");
            c->removed = true;
        }
    }
    static const struct mu_container_status status = {
        .struct_size = sizeof(status), .ip = "10.0.0.9", .pid = 1, .detail = ""};
    static const struct mu_container_exit lost = {.struct_size = sizeof(lost),
                                                  .message = "forgotten"};
    for (size_t j = 0; j < r.known.count; j++) {
        struct container *c = sim_container(s, e->agent, r.known.v[j].s);
        struct agent_event ev = {.type = AGENT_EV_CONTAINER,
                                 .container_id = &r.known.v[j]};
        if (c != NULL && c->running) {
            ev.running = true;
            ev.container = &status;
        } else if (c != NULL && c->ended) {
            ev.exit = c->removed ? &lost : &c->exit;
        }
        sim_agent_step(s, e->agent, &ev);
    }
    free(r.known.v);
    struct agent_event ev = {.type = AGENT_EV_RECOVERED};
    sim_agent_step(s, e->agent, &ev);
}

/* ---- journal ---- */

static void on_journalled(struct sim *s, struct event *e)
{
    if (sim_agent_runs(s, e)) {
        s->agents[e->agent].durable++;
        struct agent_event ev = {.type = AGENT_EV_JOURNALLED, .token = e->token};
        sim_agent_step(s, e->agent, &ev);
    }
}

static void take_record(void *arg, const struct agent_record *r)
{
    struct agent_node *n = arg;
    MU_VEC_PUSH_ZERO(&n->journal);
    struct mu_buf *b = &n->journal.v[n->journal.count - 1];
    mu_buf_init(b, MU_JOURNAL_RECORD_MAX);
    agent_record_encode(b, r);
}

static void journal(struct sim *s, size_t i, const struct agent_effect *fx)
{
    take_record(&s->agents[i], &fx->record);
    /* All records have the same delay, so the journal acknowledges them in order. */
    sim_agent_later(s, i, 1, "journalled", on_journalled)->token = fx->token;
}

/* Replace the journal by a snapshot, unless records wait for their acknowledgement. */
static void compact(struct sim *s, size_t i)
{
    struct agent_node *n = &s->agents[i];
    if (n->durable != n->journal.count) {
        return;
    }
    for (size_t k = 0; k < n->journal.count; k++) {
        mu_buf_release(&n->journal.v[k]);
    }
    n->journal.count = 0;
    agent_snapshot(n->a, take_record, n);
    n->durable = n->journal.count;
    sim_note(s, "agent %zu: journal compacted to %zu records", i, n->durable);
}

/* ---- effects and steps ---- */

static void send(struct sim *s, size_t i, struct agent_effect *fx)
{
    struct agent_node *n = &s->agents[i];
    if (s->links != NULL) {
        sim_link_apply(s, i, fx);
    } else if (n->conn.open && fx->link == n->conn.agent_link) {
        transmit(s, i, &fx->msg, &n->conn.to_master_at, "from_agent", on_to_master);
    }
}

static void reconnect(struct sim *s, size_t i, const struct agent_effect *fx)
{
    if (s->links != NULL) {
        sim_link_apply(s, i, fx);
    } else {
        sim_agent_cut(s, i);
    }
}

static void prepare(struct sim *s, size_t i, const struct agent_effect *fx)
{
    struct event *e = sim_agent_later(s, i, sim_rand(s, 0, 20), "prepared", on_prepared);
    e->id = fx->container_id;
    bool fails = sim_chance(s, s->faults.prepare_fails);
    const struct mu_executor_info *executor = fx->task->executor;
    bool has_volumes = sim_disk_has(s, i, &fx->task->resources) &&
                       (executor == NULL || sim_disk_has(s, i, &executor->resources));
    e->status = fails || !has_volumes ? -ENOENT : 0;
}

static void apply(struct sim *s, size_t i, struct agent_effect *fx)
{
    switch ((enum agent_effect_type)fx->type) {
    case AGENT_FX_JOURNAL:
        journal(s, i, fx);
        break;
    case AGENT_FX_SEND:
        send(s, i, fx);
        break;
    case AGENT_FX_RECONNECT:
        reconnect(s, i, fx);
        break;
    case AGENT_FX_RECOVER:
        sim_agent_later(s, i, sim_rand(s, 1, 100), "recovered", on_recovered);
        break;
    case AGENT_FX_CHOOSE: {
        struct event *e = sim_agent_later(s, i, 0, "chosen", on_chosen);
        e->id = fx->container_id;
        e->status = sim_chance(s, s->faults.prepare_fails) ? -ENOTSUP : 0;
        break;
    }
    case AGENT_FX_PREPARE:
        prepare(s, i, fx);
        break;
    case AGENT_FX_LAUNCH:
        launch(s, i, fx);
        break;
    case AGENT_FX_SIGNAL:
        signal_container(s, i, fx);
        break;
    case AGENT_FX_DESTROY:
        destroy(s, i, fx);
        break;
    case AGENT_FX_COMPACT:
        compact(s, i);
        break;
    case AGENT_FX_SHUTDOWN:
        sim_jobs_expelled(s, i, fx->text);
        break;
    case AGENT_FX_LOG:
        sim_note(s, "agent %zu: %s", i, fx->text);
        break;
    case AGENT_FX_PROBE:
        sim_probe(s, i, fx);
        break;
    case AGENT_FX_REMOVE_SANDBOX: {
        struct event *e = sim_agent_later(s, i, 0, "removed", on_removed);
        mu_buf_init(&e->bytes, MU_MESSAGE_MAX);
        (void)mu_buf_puts(&e->bytes, fx->sandbox);
        break;
    }
    case AGENT_FX_UNPROBE: /* the agent must ignore the probe's late result */
    case AGENT_FX_MEASURE: /* simulated disks never fill up */
    case AGENT_FX_UNPREPARE:
    case AGENT_FX_ATTACH: /* the simulated frameworks have no external volumes */
    case AGENT_FX_DETACH:
    case AGENT_FX_RECALL: /* no simulated executor uses the v0 protocol */
    case AGENT_FX_DISMISS:
    case AGENT_FX_FORWARD:
        break;
    case AGENT_FX_VOLUMES:
        sim_disk_apply(s, i, &fx->record.operation);
        break;
    case AGENT_FX_VOLUMES_DONE:
        sim_disk_forget(s, i, &fx->record.uuid);
        break;
    case AGENT_FX_TELL:
        sim_program_hear(s, i, fx);
        break;
    case AGENT_FX_LIMIT:
        sim_program_limit(s, i, fx);
        break;
    case AGENT_FX_LOOK:
        sim_launch_look(s, i, fx);
        break;
    }
}

static void on_wake(struct sim *s, struct event *e)
{
    if (sim_agent_runs(s, e) && e->number == s->agents[e->agent].wake_gen) {
        sim_agent_step(s, e->agent, &(struct agent_event){.type = AGENT_EV_TICK});
    }
}

void sim_agent_step(struct sim *s, size_t i, struct agent_event *ev)
{
    struct agent_node *n = &s->agents[i];
    ev->now = s->now;
    struct agent_effects fx = {0};
    n->is_changed = true;
    agent_step(n->a, ev, &fx);
    for (size_t k = 0; k < fx.count; k++) {
        apply(s, i, &fx.v[k]);
    }
    agent_effects_release(&fx);
    n->wake_gen++;
    uint64_t at = agent_deadline_ms(n->a);
    if (at != UINT64_MAX) {
        sim_agent_later(s, i, at > s->now.mono_ms ? at - s->now.mono_ms : 0, "wake",
                        on_wake)
            ->number = n->wake_gen;
    }
}

/* ---- life ---- */

void sim_agent_start(struct sim *s, size_t i)
{
    struct agent_node *n = &s->agents[i];
    char host[16], dir[32];
    (void)snprintf(host, sizeof(host), "agent%zu", i);
    (void)snprintf(dir, sizeof(dir), "/agent%zu", i);
    struct agent_config cfg = {
        .work_dir = dir,
        .seed = sim_rand(s, 1, UINT64_MAX - 1),
        .registration_backoff_ms = 1000,
        .default_kill_grace_ms = 3000,
        .max_completed_tasks = 50,
        .gc_delay_ms = 3600000,
        /* They add many events, so only the first range of releases has them. */
        .omits_extra_checks = s->seed / 1000 != SIM_RELEASE_SEEDS / 1000,
        .executor_registration_ms = 60000,
        .executor_reregistration_ms = 2000,
        .executor_shutdown_ms = 5000,
    };
    cfg.info.hostname = mu_xstrdup(host);
    cfg.info.ip = mu_xasprintf("10.0.0.%zu", i + 1);
    cfg.info.version = mu_xstrdup("sim");
    cfg.info.port = 5051;
    cfg.info.abilities = MU_ABILITIES;
    struct mu_error err;
    if (mu_resources_parse(n->resources, "*", &cfg.info.resources, &err) < 0) {
        sim_fail(s, "%s", err.text);
    }
    mu_pairs_copy(&cfg.info.attributes, &n->attributes);
    n->up = true;
    n->gen++;
    n->connecting = false;
    n->backoff_ms = 100;
    n->newest_epoch = 0; /* the loop below reads it from the journal */
    n->leader = MASTERS_MAX;
    if (sim_election_leader(s) != MASTERS_MAX) {
        sim_agent_new_leader(s, i);
    } else {
        look_again_later(s, i);
    }
    n->a = agent_create(&cfg);
    mu_agent_info_release(&cfg.info);
    sim_note(s, "agent %zu starts with %zu records", i, n->journal.count);
    for (size_t k = 0; k < n->journal.count; k++) {
        struct agent_record r;
        if (agent_record_decode(n->journal.v[k].data, n->journal.v[k].len, &r, &err) <
            0) {
            sim_fail(s, "journal of agent %zu: %s", i, err.text);
            return;
        }
        struct agent_event ev = {.type = AGENT_EV_REPLAY, .record = &r};
        sim_agent_step(s, i, &ev);
        n->newest_epoch = r.type == AGENT_REC_EPOCH ? r.epoch : n->newest_epoch;
        agent_record_release(&r);
    }
    n->newest_at = s->now.mono_ms;
    sim_agent_step(s, i, &(struct agent_event){.type = AGENT_EV_REPLAYED});
    (s->links != NULL ? sim_link_start_agent : connect_later)(s, i);
}

void sim_agent_crash(struct sim *s, size_t i)
{
    struct agent_node *n = &s->agents[i];
    if (!n->up) {
        return;
    }
    s->crashes++;
    sim_note(s, "agent %zu dies", i);
    sim_agent_cut(s, i);
    if (s->links != NULL) {
        sim_link_end_agent(s, i);
    }
    n->up = false;
    n->gen++;
    agent_destroy(n->a);
    n->a = NULL;
    size_t kept = n->durable + (n->journal.count > n->durable
                                    ? sim_rand(s, 0, n->journal.count - n->durable)
                                    : 0);
    while (n->journal.count > kept) {
        mu_buf_release(&n->journal.v[--n->journal.count]);
    }
    n->durable = n->journal.count;
}

void sim_agent_lose(struct sim *s, size_t i, bool loses_journal)
{
    struct agent_node *n = &s->agents[i];
    sim_note(s, "the host of agent %zu is lost%s", i,
             loses_journal ? " with its disk" : "");
    sim_agent_crash(s, i);
    for (size_t k = 0; k < n->containers.count; k++) {
        end_container(s, i, n->containers.v[k], SIGKILL, false, "with its host");
        n->containers.v[k]->removed = true;
    }
    while (loses_journal && n->journal.count > 0) {
        mu_buf_release(&n->journal.v[--n->journal.count]);
    }
    n->durable = n->journal.count;
}

void sim_agent_release(struct sim *s, size_t i)
{
    struct agent_node *n = &s->agents[i];
    agent_destroy(n->a);
    for (size_t k = 0; k < n->journal.count; k++) {
        mu_buf_release(&n->journal.v[k]);
    }
    free(n->journal.v);
    for (size_t k = 0; k < n->containers.count; k++) {
        mu_resources_release(&n->containers.v[k]->needs);
        sim_program_release(n->containers.v[k]);
        free(n->containers.v[k]);
    }
    free(n->containers.v);
    mu_pairs_release(&n->attributes);
    sim_disk_release(n);
}

static void take_own_id(void *arg, const void *data)
{
    struct mu_agent_id *id = arg;
    const struct mu_agent_row *row = data;
    (void)snprintf(id->s, sizeof(id->s), "%s", row->id != NULL ? row->id : "");
}

struct mu_agent_id sim_agent_id(const struct sim *s, size_t i)
{
    struct mu_agent_id own = {0};
    if (s->agents[i].up) {
        (void)agent_query(s->agents[i].a, MU_Q_LOCAL_AGENT, NULL, take_own_id, &own);
    }
    return own;
}
