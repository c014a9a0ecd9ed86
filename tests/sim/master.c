/* The masters' processes. Each runs the state machines of the master and of the app
 * scheduler, connected as the drivers connect them. A process checks its lease before
 * each event. So it never acts as the leader after its lease has ended, even if it was
 * frozen. */
#include "sim.h"

#include <errno.h>
#include <string.h>

#include "codec/message_json.h"
#include "jobs.h"
#include "master/codec/master_json.h"
#include "records/scheduler_json.h"

struct event *sim_master_later(struct sim *s,
                               size_t k,
                               uint64_t delay,
                               const char *name,
                               void (*run)(struct sim *s, struct event *e))
{
    struct event *e = sim_later(s, delay, name, run);
    e->gen = s->masters[k].gen;
    e->master = k;
    return e;
}

bool sim_leads(const struct sim *s, size_t k)
{
    const struct master_node *n = &s->masters[k];
    return n->up && n->leading && n->frozen_until <= s->now.mono_ms &&
           s->now.mono_ms < sim_lease_until(s, k);
}

struct mu_now sim_master_now(const struct sim *s, size_t k)
{
    return (struct mu_now){s->now.mono_ms, s->now.wall_ms + s->masters[k].skew_ms};
}

bool sim_master_runs(struct sim *s, struct event *e)
{
    struct master_node *n = &s->masters[e->master];
    if (!n->up || e->gen != n->gen) {
        return false;
    }
    if (n->frozen_until > s->now.mono_ms) {
        /* Repeat the whole event when the process wakes up. The copy takes ownership of
         * e->bytes. */
        struct event *again =
            sim_later(s, n->frozen_until - s->now.mono_ms, e->name, e->run);
        struct mu_heap_node node = again->node;
        *again = *e;
        again->node = node;
        e->bytes = (struct mu_buf){0};
        return false;
    }
    if (n->leading && s->now.mono_ms >= sim_lease_until(s, e->master)) {
        sim_master_lost(s, e->master, "its lease is over");
    }
    return n->up && e->gen == n->gen;
}

/* ---- the link between master and scheduler, inside the process ---- */

/* Return true if the event belongs to the current leadership of its master. */
static bool of_reign(const struct sim *s, const struct event *e)
{
    const struct master_node *n = &s->masters[e->master];
    return n->leading && e->number == n->epoch;
}

static void on_to_scheduler(struct sim *s, struct event *e)
{
    struct mu_msg m;
    if (sim_master_runs(s, e) && of_reign(s, e) &&
        message_decode(e->bytes.data, e->bytes.len, &m, NULL) == 0) {
        struct scheduler_event ev = {.type = SCHED_EV_MESSAGE, .msg = &m};
        sim_scheduler_step(s, e->master, &ev);
        mu_msg_release(&m);
    }
}

static void on_to_master(struct sim *s, struct event *e)
{
    struct mu_msg m;
    if (sim_master_runs(s, e) && of_reign(s, e) &&
        message_decode(e->bytes.data, e->bytes.len, &m, NULL) == 0) {
        struct master_event ev = {.type = MASTER_EV_MESSAGE,
                                  .link = s->masters[e->master].scheduler_link,
                                  .msg = &m,
                                  .is_own = true};
        sim_master_step(s, e->master, &ev);
        mu_msg_release(&m);
    }
}

static void pass(struct sim *s,
                 size_t k,
                 const struct mu_msg *m,
                 const char *name,
                 void (*run)(struct sim *s, struct event *e))
{
    struct event *e = sim_master_later(s, k, 0, name, run);
    e->number = s->masters[k].epoch;
    mu_buf_init(&e->bytes, MU_MESSAGE_MAX);
    message_encode(&e->bytes, m);
    sim_note(s, "%s %s", name, mu_msg_type_name((enum mu_msg_type)m->type));
}

/* ---- effects ---- */

void sim_master_elected(struct sim *s, size_t k, uint64_t epoch)
{
    struct master_node *n = &s->masters[k];
    n->leading = true;
    permits_reset(n->permits, true, s->now.mono_ms);
    n->abdicating = false;
    n->epoch = epoch;
    n->scheduler_link = ++s->last_link;
    sim_note(s, "master %zu is elected, epoch %llu", k, (unsigned long long)epoch);
    struct master_event ev = {.type = MASTER_EV_ELECTED, .epoch = epoch};
    sim_master_step(s, k, &ev);
    struct scheduler_event start = {.type = SCHED_EV_START, .epoch = epoch};
    sim_scheduler_step(s, k, &start);
    if (s->jobs != NULL) {
        sim_jobs_elected(s, k);
    }
    for (size_t i = 0; i < s->agent_count; i++) {
        sim_agent_new_leader(s, i);
    }
}

static void cut_agents(struct sim *s, size_t k)
{
    if (s->links != NULL) {
        sim_link_stop_leading(s, k);
        return;
    }
    for (size_t i = 0; i < s->agent_count; i++) {
        if (s->agents[i].conn.master == k) {
            sim_agent_cut(s, i);
        }
    }
}

void sim_master_lost(struct sim *s, size_t k, const char *why)
{
    struct master_node *n = &s->masters[k];
    n->leading = false;
    permits_reset(n->permits, false, s->now.mono_ms);
    n->scheduler_link = n->decliner_link = 0;
    sim_note(s, "master %zu steps down: %s", k, why);
    sim_commits_lost(s, k);
    struct scheduler_event stop = {.type = SCHED_EV_STOP};
    sim_scheduler_step(s, k, &stop);
    if (s->jobs != NULL) {
        sim_jobs_lost(s, k);
    }
    cut_agents(s, k);
    struct master_event ev = {.type = MASTER_EV_LOST, .text = why};
    sim_master_step(s, k, &ev);
    sim_user_master_died(s, k);
    sim_election_leave(s, k);
}

static void on_abdicate(struct sim *s, struct event *e)
{
    if (sim_master_runs(s, e) && s->masters[e->master].leading) {
        sim_master_lost(s, e->master, "abdicated");
    }
}

/* Both state machines may ask to give up the leadership, but the leadership ends only
 * once. It ends in a later event, because the current step has not applied all its
 * effects yet. */
void sim_master_abdicate(struct sim *s, size_t k)
{
    if (!s->masters[k].abdicating) {
        s->masters[k].abdicating = true;
        sim_master_later(s, k, 0, "abdicate", on_abdicate);
    }
}

static bool has_link(const struct sim *s, size_t i, size_t k, uint64_t link)
{
    const struct conn *c = &s->agents[i].conn;
    return c->open && c->master == k && c->master_link == link;
}

static void send(struct sim *s, size_t k, uint64_t link, const struct mu_msg *m)
{
    if (link == s->masters[k].scheduler_link) {
        pass(s, k, m, "to_scheduler", on_to_scheduler);
        return;
    }
    if (link == s->masters[k].decliner_link) {
        sim_decliner_hear(s, k, m);
        return;
    }
    if (sim_rivals_hear(s, k, link, m) || sim_jobs_hear(s, k, link, m)) {
        return;
    }
    sim_traffic_look(s, k, m);
    if (m->type == MU_MSG_RUN_TASK) {
        sim_check_launch_over(s, k, m->task_id.s);
    } else if (m->type == MU_MSG_RUN_GROUP) { /* an instance of a pod */
        sim_check_launch_over(s, k, m->tasks[0]->executor->id.s);
    }
    for (size_t i = 0; i < s->agent_count; i++) {
        if (has_link(s, i, k, link)) {
            sim_operator_look(s, k, i, m);
            sim_agent_deliver(s, i, m);
        }
    }
}

static void close_link(struct sim *s, size_t k, uint64_t link)
{
    if (link == s->masters[k].scheduler_link) {
        s->masters[k].scheduler_link = ++s->last_link;
        /* on_to_scheduler() ignores this event, because no leadership has the epoch 0. */
        struct event *e = sim_master_later(s, k, 0, "reconnected", on_to_scheduler);
        e->number = 0;
        return;
    }
    if (sim_jobs_closed(s, k, link)) {
        return;
    }
    for (size_t i = 0; i < s->agent_count; i++) {
        if (has_link(s, i, k, link)) {
            sim_agent_close(s, i);
        }
    }
}

static void master_apply(struct sim *s, size_t k, struct master_effect *fx)
{
    switch ((enum master_effect_type)fx->type) {
    case MASTER_FX_SEND:
        send(s, k, fx->link, &fx->msg);
        break;
    case MASTER_FX_CLOSE:
        close_link(s, k, fx->link);
        break;
    case MASTER_FX_RECOVER:
        sim_recover(s, k, fx->epoch);
        break;
    case MASTER_FX_COMMIT: {
        struct commit *c = sim_commit_create(s, k, STORE_MASTER, fx->token);
        struct mu_buf key, value = {0};
        mu_buf_init(&key, 512);
        master_record_key(&fx->record, &key);
        if (!fx->record.remove) {
            mu_buf_init(&value, 4 * MU_REGISTRY_VALUE_MAX);
            master_record_encode(&value, &fx->record);
        }
        sim_commit_add(c, &key, &value);
        sim_commit_submit(s, k, c);
        sim_decliner_note(s, k, &fx->record);
        break;
    }
    case MASTER_FX_LOG:
        sim_note(s, "master %zu: %s", k, fx->text);
        break;
    case MASTER_FX_ANSWER:
        sim_note(s, "master %zu answers an operator: %s", k, fx->text);
        break;
    case MASTER_FX_WATCH:
        master_watch_tell(s->masters[k].master, fx);
        break;
    case MASTER_FX_NEWS: /* the simulator has no subscriber for these events */
        break;
    case MASTER_FX_ABDICATE:
        sim_note(s, "master %zu gives up: %s", k, fx->text);
        sim_master_abdicate(s, k);
        break;
    }
}

/* The scheduler stores a task before it sends it. The first record of a task therefore
 * shows that the scheduler has chosen a host for the task. Pass this choice to the checks
 * in waiting.c. */
static void
note_launch(struct sim *s, size_t k, const struct scheduler_record *r, const char *key)
{
    if (r->kind != SCHED_REC_TASK) {
        return;
    }
    if (r->remove) {
        sim_check_launch_over(s, k, r->task->id.s);
    } else if (r->task->state == MU_TASK_STAGING &&
               mu_omap_get(&s->shared[1].map, key) == NULL) {
        sim_check_launch_chosen(s, k, r->task->id.s, r->task->host);
    }
}

static void scheduler_commit(struct sim *s, size_t k, const struct scheduler_effect *fx)
{
    struct commit *c = sim_commit_create(s, k, STORE_APPS, fx->token);
    sim_check_ends(s, k, fx);
    for (size_t i = 0; i < fx->record_count; i++) {
        struct mu_buf key, value = {0};
        mu_buf_init(&key, 2048);
        scheduler_record_key(&fx->records[i], &key);
        sim_note(s, "store %s%s", mu_buf_str(&key),
                 fx->records[i].remove ? " (deleted)" : "");
        note_launch(s, k, &fx->records[i], mu_buf_str(&key));
        if (!fx->records[i].remove) {
            mu_buf_init(&value, 4 * MU_REGISTRY_VALUE_MAX);
            scheduler_record_encode(&value, &fx->records[i]);
        }
        sim_commit_add(c, &key, &value);
    }
    sim_commit_submit(s, k, c);
}

static void scheduler_apply(struct sim *s, size_t k, struct scheduler_effect *fx)
{
    switch ((enum scheduler_effect_type)fx->type) {
    case SCHED_FX_LOAD:
        sim_load(s, k, fx->epoch);
        break;
    case SCHED_FX_COMMIT:
        scheduler_commit(s, k, fx);
        break;
    case SCHED_FX_SEND:
        if (fx->msg.type == MU_MSG_KILL) {
            mu_omap_put(&s->asked_to_stop, fx->msg.task_id.s, s);
        }
        pass(s, k, &fx->msg, "to_master", on_to_master);
        break;
    case SCHED_FX_REPLY:
        sim_user_reply(s, fx->token, &fx->reply);
        sim_check_plan(s, &fx->reply);
        break;
    case SCHED_FX_EVENT:
        sim_note(s, "event of type %u", fx->event.type);
        sim_check_health_event(s, k, &fx->event);
        break;
    case SCHED_FX_ABDICATE:
        sim_master_abdicate(s, k);
        break;
    case SCHED_FX_JOB:
        sim_job_command(s, k, fx);
        break;
    case SCHED_FX_LOG:
        sim_note(s, "scheduler %zu: %s", k, fx->text);
        break;
    }
}

/* ---- steps ---- */

static void on_wake(struct sim *s, struct event *e)
{
    if (!sim_master_runs(s, e) || e->number != s->masters[e->master].wake_gen) {
        return;
    }
    struct master_node *n = &s->masters[e->master];
    struct master_event mev = {.type = MASTER_EV_TICK};
    struct scheduler_event sev = {.type = SCHED_EV_TICK};
    if (master_deadline_ms(n->master) <= s->now.mono_ms) {
        sim_master_step(s, e->master, &mev);
    }
    if (n->up && e->gen == n->gen &&
        scheduler_deadline_ms(n->scheduler) <= s->now.mono_ms) {
        sim_scheduler_step(s, e->master, &sev);
    }
}

void sim_master_arm(struct sim *s, size_t k)
{
    struct master_node *n = &s->masters[k];
    uint64_t a = master_deadline_ms(n->master), b = scheduler_deadline_ms(n->scheduler);
    uint64_t at = a < b ? a : b;
    n->wake_gen++;
    if (at != UINT64_MAX) {
        sim_master_later(s, k, at > s->now.mono_ms ? at - s->now.mono_ms : 0, "wake",
                         on_wake)
            ->number = n->wake_gen;
    }
}

void sim_master_step(struct sim *s, size_t k, struct master_event *ev)
{
    ev->now = sim_master_now(s, k);
    struct master_effects fx = {0};
    s->masters[k].is_changed = true;
    master_step(s->masters[k].master, ev, &fx);
    master_watch_leading(s->masters[k].master);
    for (size_t i = 0; i < fx.count; i++) {
        master_apply(s, k, &fx.v[i]);
    }
    master_effects_release(&fx);
    free(fx.v);
    sim_master_arm(s, k);
}

void sim_scheduler_step(struct sim *s, size_t k, struct scheduler_event *ev)
{
    ev->now = s->now;
    struct scheduler_effects fx = {0};
    s->masters[k].is_changed = true;
    scheduler_step(s->masters[k].scheduler, ev, &fx);
    for (size_t i = 0; i < fx.count; i++) {
        scheduler_apply(s, k, &fx.v[i]);
    }
    scheduler_effects_release(&fx);
    free(fx.v);
    sim_master_arm(s, k);
}

/* ---- functions for the other files ---- */

static int
ask_own_master(void *arg, uint32_t type, const char *key, mu_row_cb cb, void *cb_arg)
{
    return master_query(((const struct master_node *)arg)->master, type, key, cb, cb_arg);
}

/* In the drills, any agent may share its host with the former leader. */
static bool is_host_down(void *arg, const char *hostname)
{
    const struct sim *s = arg;
    size_t i = strtoul(hostname + strlen("agent"), NULL, 10);
    return s->agents[i].silent_until > s->now.mono_ms;
}

void sim_master_start(struct sim *s, size_t k)
{
    struct master_node *n = &s->masters[k];
    bool is_paced = s->seed % SIM_RESIDENT_SEEDS >= SIM_PACED_SEEDS;
    struct master_config mc = {
        .hostname = "master",
        .ip = "10.0.0.1",
        .version = "sim",
        .port = 5050,
        .seed = sim_rand(s, 1, UINT64_MAX - 1),
        .agent_ping_timeout_ms = 15000,
        .max_agent_ping_timeouts = 5,
        /* With jobs, it must also pass while the faults go on. */
        .agent_reregister_timeout_ms = s->jobs != NULL ? 60000 : SIM_REREGISTER_MS,
        .notices_silence = sim_notices_silence(s),
        .is_host_down = sim_has_drills(s) ? is_host_down : NULL,
        .masters_arg = s,
        .allocation_interval_ms = 1000,
        .framework_heartbeat_ms = 15000,
        /* The frameworks of rivals.c keep offers for up to a minute. */
        .offer_share_ms = s->seed >= SIM_RIVAL_SEEDS ? 30000 : 0,
        .own_offers_at_once = is_paced ? (uint32_t)(1 + s->seed % 2) : 0,
        .drop_at_once = sim_loads_slowly(s),
        .registry_gc_interval_ms = 900000,
        .registry_max_agent_age_ms = UINT64_C(14) * 24 * 3600 * 1000,
        .registry_max_agent_count = 102400,
        .registry_is_private = s->own_master_store,
        .max_completed_frameworks = 50,
        .max_completed_tasks = 1000,
        .watchers = sim_traffic_watchers(s, k),
    };
    struct mu_uuid id;
    mu_uuid_make(sim_rand(s, 1, UINT64_MAX - 1), sim_rand(s, 1, UINT64_MAX - 1), &id);
    memcpy(mc.id.s, id.s, sizeof(mc.id.s));
    const struct scheduler_config sc = {
        .name = "marathon",
        .role = "*",
        .hostname = "master",
        .webui_url = "",
        .seed = sim_rand(s, 1, UINT64_MAX - 1),
        .failover_timeout_ms = 604800000,
        .decline_ms = 120000,
        .min_revive_interval_ms = 500,
        .reconcile_initial_ms = 15000,
        .reconcile_interval_ms = 600000,
        .scale_apps_initial_ms = 15000,
        .scale_apps_interval_ms = 300000,
        .launch_confirm_timeout_ms = 300000,
        .launch_timeout_ms = 20000, /* a slow launch can exceed this */
        .kill_retry_ms = 30000,
        .has_small_steps = s->seed % 3 == 0 && s->seed >= SIM_PACED_SEEDS,
        .max_tasks_per_offer = s->tasks_per_offer,
        .local_port_min = 10000,
        .local_port_max = 10100,
        .max_versions = 5,
        .max_running_deployments = 100,
        .drop_at_once = sim_loads_slowly(s),
        .query_master = sim_has_placement(s) ? ask_own_master : NULL,
        .find_jobs = sim_find_jobs,
        .explain_arg = n,
    };
    n->jobs = &s->release_jobs;
    n->up = true;
    n->leading = n->abdicating = false;
    n->frozen_until = 0;
    n->told_leader = MASTERS_MAX;
    n->gen++;
    n->master = master_create(&mc);
    n->scheduler = scheduler_create(&sc);
    if (s->jobs != NULL) {
        sim_jobs_start(s, k);
    }
    if (s->links != NULL) {
        sim_link_start_master(s, k);
    }
    sim_note(s, "master %zu starts", k);
    sim_election_start(s, k);
    sim_permits_start(s, k);
}

void sim_master_crash(struct sim *s, size_t k)
{
    struct master_node *n = &s->masters[k];
    if (!n->up) {
        return;
    }
    sim_note(s, "master %zu dies", k);
    s->crashes++;
    sim_commits_lost(s, k);
    n->up = n->leading = false;
    n->gen++;
    n->scheduler_link = n->decliner_link = 0;
    n->frozen_until = 0;
    master_destroy(n->master);
    scheduler_destroy(n->scheduler);
    n->master = NULL;
    n->scheduler = NULL;
    if (s->jobs != NULL) {
        sim_jobs_lost(s, k);
    }
    sim_store_release(&n->own);
    cut_agents(s, k);
    sim_user_master_died(s, k);
    sim_election_died(s, k);
}

void sim_master_release(struct sim *s, size_t k)
{
    struct master_node *n = &s->masters[k];
    sim_commits_lost(s, k);
    free(n->commits.v);
    permits_destroy(n->permits);
    master_destroy(n->master);
    scheduler_destroy(n->scheduler);
    sim_store_release(&n->own);
}

void sim_master_message(struct sim *s, size_t k, uint64_t link, const struct mu_msg *m)
{
    if (sim_leads(s, k)) {
        struct master_event ev = {.type = MASTER_EV_MESSAGE, .link = link, .msg = m};
        sim_master_step(s, k, &ev);
    }
}

void sim_master_link_closed(struct sim *s, size_t k, uint64_t link)
{
    if (s->masters[k].up && s->masters[k].leading) {
        struct master_event ev = {.type = MASTER_EV_LINK_CLOSED, .link = link};
        sim_master_step(s, k, &ev);
    }
}

static void take_recovered(void *arg, const void *row)
{
    *(bool *)arg = ((const struct mu_scheduler_row *)row)->recovered;
}

bool sim_takes(const struct sim *s, size_t k, const char *app_id)
{
    bool recovered = false;
    if (sim_leads(s, k)) {
        (void)scheduler_query(s->masters[k].scheduler, &s->now, MU_Q_SCHEDULER, app_id,
                              take_recovered, &recovered);
    }
    return recovered;
}

size_t sim_ready(const struct sim *s)
{
    for (size_t k = 0; k < s->master_count; k++) {
        if (!sim_is_cut(s, k) && sim_takes(s, k, NULL)) {
            return k;
        }
    }
    return MASTERS_MAX;
}

void sim_command(struct sim *s,
                 size_t k,
                 const struct mu_command_request *cmd,
                 uint64_t token)
{
    struct scheduler_event ev = {
        .type = SCHED_EV_COMMAND, .token = token, .command = cmd};
    sim_scheduler_step(s, k, &ev);
}
