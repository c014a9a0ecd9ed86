/* The job scheduler in a master's process, connected as its driver connects it. */
#include "jobs.h"

#include "codec/message_json.h"
#include "records/job_json.h"

static int
find_zone(void *arg, const char *name, const struct cron_zone **out, struct mu_error *err)
{
    static const struct cron_zone utc = {0};
    (void)err;
    *out = strcmp(name, "UTC") == 0 ? &utc : &((struct sim_jobs *)arg)->zone;
    return 0;
}

static int
ask_master(void *arg, uint32_t type, const char *key, mu_row_cb cb, void *cb_arg)
{
    const struct sim_jobs *j = arg;
    return master_query(j->stepping, type, key, cb, cb_arg);
}

void sim_jobs_start(struct sim *s, size_t k)
{
    struct jobs_config cfg = jobs_config_defaults();
    cfg.seed = sim_rand(s, 1, UINT64_MAX - 1);
    cfg.history_max = 12;
    cfg.load_at_once = sim_loads_slowly(s) ? 3 : cfg.load_at_once;
    cfg.lookups = (struct jobs_lookups){
        .arg = s->jobs, .zone = find_zone, .query_master = ask_master};
    s->jobs->processes[k] = (struct job_process){.machine = jobs_machine_create(&cfg)};
}

/* ---- the link to the master, inside the process ---- */

static void on_message(struct sim *s, struct event *e)
{
    struct mu_msg m;
    if (!sim_master_runs(s, e) || e->link != s->jobs->processes[e->master].link ||
        message_decode(e->bytes.data, e->bytes.len, &m, NULL) < 0) {
        return;
    }
    if (e->number == 0) {
        sim_jobs_step(s, e->master,
                      &(struct jobs_event){.type = JOBS_EV_MESSAGE, .msg = &m});
    } else {
        /* As process/framework_role.c does, so that the master sees no app scheduler. */
        if (m.framework != NULL) {
            ((struct mu_framework_info *)(uintptr_t)m.framework)->capabilities |=
                MU_CAP_MUSTER;
        }
        struct master_event ev = {
            .type = MASTER_EV_MESSAGE, .link = e->link, .msg = &m, .is_own = true};
        sim_master_step(s, e->master, &ev);
    }
    mu_msg_release(&m);
}

static void pass_message(struct sim *s, size_t k, const struct mu_msg *m, bool to_master)
{
    struct event *e = sim_master_later(s, k, 0, "jobs_message", on_message);
    e->link = s->jobs->processes[k].link;
    e->number = to_master;
    mu_buf_init(&e->bytes, MU_MESSAGE_MAX);
    message_encode(&e->bytes, m);
    const struct mu_task_status *status = m->status_count > 0 ? m->statuses : NULL;
    sim_note(s, "%s %s %s %s", to_master ? "from_jobs" : "to_jobs",
             mu_msg_type_name((enum mu_msg_type)m->type),
             status != NULL ? status->task_id.s : m->task_id.s,
             status != NULL ? mu_task_state_name((enum mu_task_state)status->state) : "");
}

bool sim_jobs_hear(struct sim *s, size_t k, uint64_t link, const struct mu_msg *m)
{
    if (s->jobs == NULL || link != s->jobs->processes[k].link) {
        return false;
    }
    pass_message(s, k, m, false);
    return true;
}

void sim_jobs_connect(struct sim *s, size_t k)
{
    s->jobs->processes[k].link = ++s->last_link;
    sim_jobs_step(s, k, &(struct jobs_event){.type = JOBS_EV_CONNECTED});
}

static void on_closed(struct sim *s, struct event *e)
{
    if (sim_master_runs(s, e) && e->link == s->jobs->processes[e->master].link) {
        sim_jobs_step(s, e->master, &(struct jobs_event){.type = JOBS_EV_DISCONNECTED});
        sim_jobs_connect(s, e->master);
    }
}

bool sim_jobs_closed(struct sim *s, size_t k, uint64_t link)
{
    if (s->jobs == NULL || link != s->jobs->processes[k].link) {
        return false;
    }
    sim_master_later(s, k, 0, "jobs_closed", on_closed)->link = link;
    return true;
}

/* ---- leadership ---- */

void sim_jobs_elected(struct sim *s, size_t k)
{
    sim_jobs_step(
        s, k, &(struct jobs_event){.type = JOBS_EV_START, .epoch = s->masters[k].epoch});
}

void sim_jobs_lost(struct sim *s, size_t k)
{
    struct job_process *p = &s->jobs->processes[k];
    p->link = 0;
    if (s->masters[k].up) {
        sim_jobs_step(s, k, &(struct jobs_event){.type = JOBS_EV_STOP});
    } else {
        jobs_machine_destroy(p->machine);
        p->machine = NULL;
    }
    sim_jobs_unanswered(s, k);
}

/* ---- effects and steps ---- */

static void on_bad_moment(struct sim *s, struct event *e)
{
    if (!sim_master_runs(s, e) || s->faults_over) {
        return;
    }
    if (sim_rand(s, 0, 1) == 0) {
        size_t i = sim_rand(s, 0, s->agent_count - 1);
        s->agents[i].silent_until = s->now.mono_ms + sim_rand(s, 1000, 200000);
        s->partitions++;
        sim_note(s, "agent %zu is cut off for a while", i);
    }
    if (sim_rand(s, 0, 2) > 0) {
        sim_master_fails(s, e->master);
    }
}

static void commit(struct sim *s, size_t k, const struct jobs_effect *fx)
{
    struct commit *c = sim_commit_create(s, k, STORE_JOBS, fx->token);
    for (size_t i = 0; i < fx->record_count; i++) {
        char name[JOBS_KEY_MAX];
        struct mu_buf key, value = {0};
        jobs_record_key(&fx->records[i], name);
        mu_buf_init(&key, JOBS_KEY_MAX);
        (void)mu_buf_puts(&key, name);
        if (!fx->records[i].remove) {
            mu_buf_init(&value, MU_MESSAGE_MAX);
            jobs_record_encode(&value, &fx->records[i]);
        }
        sim_note(s, "store %s %s", name,
                 value.data != NULL ? mu_buf_str(&value) : "(deleted)");
        sim_commit_add(c, &key, &value);
    }
    sim_commit_submit(s, k, c);
    /* The worst moments are those around a commit and the launch that follows it. */
    if (sim_chance(s, s->jobs->fault_at_commit)) {
        sim_master_later(s, k, sim_rand(s, 0, 30), "bad_moment", on_bad_moment);
    }
}

static void carry_out(struct sim *s, size_t k, const struct jobs_effect *fx)
{
    switch ((enum jobs_effect_type)fx->type) {
    case JOBS_FX_LOAD:
        sim_load_jobs(s, k, fx->epoch);
        break;
    case JOBS_FX_COMMIT:
        commit(s, k, fx);
        break;
    case JOBS_FX_SEND:
        pass_message(s, k, &fx->msg, true);
        break;
    case JOBS_FX_REPLY:
        sim_jobs_reply(s, fx->token, &fx->result);
        break;
    case JOBS_FX_RUN: /* the simulator has no watcher */
        break;
    case JOBS_FX_ABDICATE:
        sim_master_abdicate(s, k);
        break;
    case JOBS_FX_LOG:
        sim_note(s, "jobs %zu: %s", k, fx->text);
        break;
    }
}

static void on_wake(struct sim *s, struct event *e)
{
    struct job_process *p = &s->jobs->processes[e->master];
    if (sim_master_runs(s, e) && e->number == p->wake_at) {
        p->wake_at = 0;
        sim_jobs_step(s, e->master, &(struct jobs_event){.type = JOBS_EV_TICK});
        if (p->wake_at <= s->now.mono_ms && jobs_view_status(p->machine) == 0) {
            sim_fail(s, "the job scheduler's timer fires without a pause");
        }
    }
}

void sim_jobs_step(struct sim *s, size_t k, struct jobs_event *ev)
{
    struct job_process *p = &s->jobs->processes[k];
    ev->now = sim_master_now(s, k);
    if (ev->now.wall_ms > s->jobs->highest_ms) {
        s->jobs->highest_ms = ev->now.wall_ms;
    }
    ev->is_restored = s->jobs->is_restored;
    s->jobs->stepping = s->masters[k].master;
    struct jobs_effects fx = {0};
    struct mu_error err;
    jobs_machine_step(p->machine, ev, &fx);
    if (jobs_machine_check(p->machine, &err) < 0) {
        sim_fail(s, "invariant of job scheduler %zu: %s", k, err.text);
    }
    for (size_t i = 0; i < fx.count; i++) {
        carry_out(s, k, &fx.v[i]);
    }
    jobs_effects_release(&fx);
    free(fx.v);
    uint64_t at = jobs_machine_deadline_ms(p->machine);
    at = at < s->now.mono_ms ? s->now.mono_ms : at;
    if (at != p->wake_at && at != UINT64_MAX) {
        sim_master_later(s, k, at - s->now.mono_ms, "jobs_wake", on_wake)->number = at;
    }
    p->wake_at = at;
}
