/* See members.h. */
#include "members.h"

#include "codec.h"
#include "kit/alloc.h"
#include "kit/codec_channel.h"
#include "kit/leadership.h"
#include "kit/texts.h"

enum {
    TICK_MS = 1000,
    AGENTS_PER_TICK = 20,
    ANSWER_MS = 10 * 1000,
    ANSWER_BYTES_MAX = 64 * 1024,
    /* After so many questions without a report, the last one is stale. The member is then
     * asked more rarely, because an older version never answers. */
    FAILURES_MAX = 3,
    RARELY = 6,
};

struct sup_member {
    struct sup_members *all;
    struct sup_subject subject;
    uint64_t round, due_ms, asked_ms;
    int64_t registered_ms;
    uint32_t failures;
    bool is_asked;
    bool is_forgotten;            /* it waits only for the end of `call` */
    struct plug_channel *channel; /* to an agent */
    struct mu_timer *closer;      /* of the channel */
    struct plug_call *call;       /* to a standby */
};

/* ---- the list ---- */

static struct sup_member *visit_member(struct sup_members *all,
                                       struct mu_map *map,
                                       const char *id,
                                       const char *host)
{
    struct sup_member *m = mu_map_get(map, id);
    if (m == NULL) {
        m = PLUG_NEW(struct sup_member);
        m->all = all;
        m->subject.host = plug_strdup(host != NULL ? host : id);
        m->subject.is_agent = map == &all->agents;
        (void)mu_map_add(map, id, m);
    }
    m->round = all->round;
    return m;
}

static void forget_member(struct sup_member *m)
{
    const struct mu_host *host = m->all->meter->host;
    if (m->all->self == m) {
        m->all->self = NULL;
    }
    host->timer_cancel(host, m->closer);
    plug_channel_close(m->channel);
    sup_report_release(&m->subject.report);
    free(m->subject.host);
    if (m->call != NULL) {
        m->is_forgotten = true;
        plug_call_cancel(m->call);
    } else {
        free(m);
    }
}

static void forget_unvisited(struct mu_map *map, uint64_t round)
{
    mu_map_foreach_safe (e, map) {
        if (((const struct sup_member *)e->value)->round != round) {
            forget_member(mu_map_remove(map, e->key));
        }
    }
}

static void end_round(struct sup_members *all)
{
    if (all->reader != NULL) {
        all->meter->core->read_end(mu_steal(&all->reader));
    }
    forget_unvisited(&all->agents, all->round);
    forget_unvisited(&all->masters, all->round);
    all->round++;
}

static void forget_all(struct sup_members *all)
{
    all->round++;
    end_round(all);
}

/* ---- questions ---- */

/* Return whether the member is to be asked now, and then plan its next question. */
static bool take_turn(struct sup_member *m)
{
    const struct mu_host *host = m->all->meter->host;
    uint64_t now_ms = host->now_ms(host);
    /* A user who has just added a host should not wait a whole interval for the result.
     */
    const struct sup_report *r = &m->subject.report;
    bool awaits_test =
        r->is_testing_engine && r->engine_problem == NULL && m->failures == 0;
    if (m->is_asked || (now_ms < m->due_ms && !awaits_test)) {
        return false;
    }
    m->asked_ms = now_ms;
    m->due_ms = now_ms + m->all->interval_ms * (m->failures < FAILURES_MAX ? 1 : RARELY);
    return true;
}

static void note_answer(struct sup_member *m, bool has_report)
{
    const struct mu_host *host = m->all->meter->host;
    if (has_report) {
        m->subject.heard_ms = host->wall_ms(host);
        m->subject.delay_ms = (int64_t)(host->now_ms(host) - m->asked_ms);
    }
    m->failures = has_report ? 0 : m->failures + 1;
    m->subject.is_stale =
        !has_report && (m->subject.is_stale || m->failures >= FAILURES_MAX);
}

static void on_channel_over(void *arg)
{
    struct sup_member *m = arg;
    m->closer = NULL;
    m->is_asked = false;
    plug_channel_close(mu_steal(&m->channel));
}

static void on_agent_line(void *arg, const json_t *line, bool is_last)
{
    struct sup_member *m = arg;
    const struct mu_host *host = m->all->meter->host;
    if (is_last) {
        note_answer(m, sup_report_decode(line, &m->subject.report));
        m->closer = host->timer_start(host, 0, on_channel_over, m);
    }
}

static void
ask_agent(struct sup_member *m, const char *id, enum sup_reserve_order reserve)
{
    const struct sup_meter *meter = m->all->meter;
    json_auto_t *body = sup_question_encode(reserve);
    const struct plug_order order = {.agent_id = id,
                                     .path = SUP_AGENT_PATH,
                                     .body = body,
                                     .unsupported = "the agent makes no reports",
                                     .silence_ms = ANSWER_MS};
    m->channel = plug_channel_open(meter->host, meter->core, &order, on_agent_line, m);
    m->is_asked = m->channel != NULL;
    if (!m->is_asked) {
        note_answer(m, false);
    }
}

static void on_standby_answer(void *arg, const struct mu_http_answer *a)
{
    struct sup_member *m = arg;
    if (m->is_forgotten) {
        free(m);
        return;
    }
    m->call = NULL;
    m->is_asked = false;
    note_answer(m, a->status == 200 && sup_report_parse(a->body, &m->subject.report));
}

static void ask_standby(struct sup_member *m, const struct mu_member *at)
{
    static const struct plug_question q = {.path = SUP_MASTER_PATH,
                                           .connect_timeout_ms = ANSWER_MS / 2,
                                           .timeout_ms = ANSWER_MS,
                                           .max_body = ANSWER_BYTES_MAX};
    mu_auto_free char *address = plug_master_address(at);
    m->is_asked = true;
    m->call = plug_ask_master(&m->all->calls, address, &q, on_standby_answer, m);
}

static void ask_self(struct sup_member *m)
{
    m->all->self = m;
    sup_meter_measure(m->all->meter);
}

void sup_members_own_report(struct sup_members *all, const char *line)
{
    if (all->self != NULL) {
        note_answer(all->self, sup_report_parse(line, &all->self->subject.report));
    }
}

/* ---- rounds ---- */

static uint64_t count_ports(const struct mu_resources *resources)
{
    uint64_t count = 0;
    for (size_t i = 0; resources != NULL && i < resources->count; i++) {
        const struct mu_resource *r = &resources->v[i];
        for (size_t k = 0; k < r->range_count && strcmp(r->name, "ports") == 0; k++) {
            count += r->ranges[k].end - r->ranges[k].begin + 1;
        }
    }
    return count;
}

struct agent_visit {
    struct sup_members *all;
    struct mu_strings due; /* they are asked after the view has been read */
};

static void on_agent_row(void *arg, const void *row)
{
    struct agent_visit *visit = arg;
    const struct mu_agent_row *a = row;
    struct sup_member *m =
        visit_member(visit->all, &visit->all->agents, a->id, a->hostname);
    m->subject.ports = (struct sup_amount){count_ports(a->used), count_ports(a->total)};
    if (m->registered_ms != a->reregistered_ms) {
        /* The agent may have come back with another version, or other certificates. */
        m->registered_ms = a->reregistered_ms;
        m->due_ms = 0;
        m->failures = 0;
        sup_report_release(&m->subject.report);
    }
    if (!a->connected) {
        m->subject.is_stale = true;
    } else if (take_turn(m)) {
        mu_strings_add(&visit->due, a->id);
    }
}

static void on_master_row(void *arg, const void *row)
{
    struct sup_members *all = arg;
    const struct mu_member_row *r = row;
    bool is_self = r->state == MU_MEMBER_LEADS;
    /* In `muster local`, the agent's entry stands for the whole process. */
    bool has_entry = is_self && all->own_agent_id != NULL &&
                     mu_map_get(&all->agents, all->own_agent_id) != NULL;
    if (r->state == MU_MEMBER_AWAY || r->member->id == NULL || has_entry) {
        return;
    }
    struct sup_member *m =
        visit_member(all, &all->masters, r->member->id, r->member->hostname);
    if (!take_turn(m)) {
        return;
    }
    if (is_self) {
        ask_self(m);
    } else {
        ask_standby(m, r->member);
    }
}

static void note_own_agent(void *arg, const void *row)
{
    mu_text_set(arg, ((const struct mu_agent_row *)row)->id);
}

static void continue_round(struct sup_members *all)
{
    const struct mu_core *core = all->meter->core;
    struct agent_visit visit = {.all = all};
    if (all->reader == NULL) {
        (void)core->query(core, MU_Q_LOCAL_AGENT, NULL, note_own_agent,
                          &all->own_agent_id);
        all->reader = core->read_begin(core, MU_Q_AGENTS, "");
    }
    int rc = core->read_next(all->reader, AGENTS_PER_TICK, on_agent_row, &visit);
    for (size_t i = 0; i < visit.due.count; i++) {
        const char *id = visit.due.v[i];
        enum sup_reserve_order reserve =
            all->reserve != NULL ? sup_reserve_choose(core, id) : SUP_RESERVE_LEAVE;
        if (plug_same_text(id, all->own_agent_id)) {
            sup_reserve_obey(all->reserve, reserve);
            ask_self(mu_map_get(&all->agents, id));
        } else {
            ask_agent(mu_map_get(&all->agents, id), id, reserve);
        }
    }
    mu_strings_release(&visit.due);
    (void)core->query(core, MU_Q_MASTERS, NULL, on_master_row, all);
    if (rc <= 0) {
        end_round(all);
    }
}

static void on_members_tick(void *arg)
{
    struct sup_members *all = arg;
    const struct mu_host *host = all->meter->host;
    struct plug_leadership now;
    uint64_t delay_ms = all->interval_ms < TICK_MS ? all->interval_ms : TICK_MS;
    all->timer = host->timer_start(host, delay_ms, on_members_tick, all);
    plug_leadership_note(&now, all->meter->core);
    if (now.leads) {
        continue_round(all);
    } else {
        forget_all(all);
    }
}

void sup_members_start(struct sup_members *all)
{
    all->timer = all->meter->host->timer_start(all->meter->host, 0, on_members_tick, all);
}

void sup_members_stop(struct sup_members *all)
{
    all->meter->host->timer_cancel(all->meter->host, mu_steal(&all->timer));
    forget_all(all);
    mu_map_release(&all->agents);
    mu_map_release(&all->masters);
    mu_text_set(&all->own_agent_id, NULL);
}

/* ---- results ---- */

void sup_members_judge(const struct sup_members *all, struct sup_verdict *v)
{
    mu_map_foreach (e, &all->agents) {
        sup_verdict_add(v, &((const struct sup_member *)e->value)->subject);
    }
    mu_map_foreach (e, &all->masters) {
        sup_verdict_add(v, &((const struct sup_member *)e->value)->subject);
    }
}

const struct sup_report *sup_members_get(const struct sup_members *all,
                                         const char *agent_id)
{
    const struct sup_member *m = mu_map_get(&all->agents, agent_id);
    return m != NULL && !m->subject.is_stale ? &m->subject.report : NULL;
}

const char *sup_members_platform(const struct sup_members *all, const char *agent_id)
{
    const struct sup_member *m = mu_map_get(&all->agents, agent_id);
    const char *platform = m != NULL ? m->subject.report.platform.s : "";
    return platform[0] != '\0' ? platform : NULL;
}
