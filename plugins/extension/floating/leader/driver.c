/* See driver.h. */
#include "leader/driver.h"

#include "base/check.h"
#include "base/vec.h"
#include "codec.h"
#include "kit/alloc.h"
#include "kit/codec_channel.h"
#include "views/absence.h"

#define PLAN_KEY "plan"

enum {
    LEADER_TICK_MS = 1000,
    TRIAL_TICK_MS = 200,
    TRIAL_MS = 8000,
    REPORT_MS = 3000,
    NEW_AGENTS_PER_TICK = 20,
    RECORD_BYTES_MAX = 256 * 1024,
};

static const char no_route[] = "no route";

struct flo_member {
    struct flo_host host; /* first, because the map of hosts points to it */
    struct flo_leader *leader;
    int64_t registered_ms;
    bool was_told_of_drain;
    struct plug_channel *channel;
    struct mu_timer *closer; /* of the channel */
};

/* ---- the hosts ---- */

static void on_question_over(void *arg)
{
    struct flo_member *m = arg;
    m->closer = NULL;
    plug_channel_close(mu_steal(&m->channel));
}

static void forget_host(struct flo_leader *l, const char *id)
{
    struct flo_member *m = mu_map_remove(&l->hosts, id);
    l->host->timer_cancel(l->host, m->closer);
    plug_channel_close(m->channel);
    free(m->host.name);
    free(m->host.report);
    free(m);
}

static void on_host_row(void *arg, const void *row)
{
    struct flo_leader *l = arg;
    const struct mu_agent_row *a = row;
    struct flo_member *m = mu_map_get(&l->hosts, a->id);
    if (m == NULL && !a->routes_traffic) {
        return;
    }
    if (m == NULL) {
        m = PLUG_NEW(struct flo_member);
        m->leader = l;
        m->host.name = plug_strdup(a->hostname);
        (void)mu_map_add(&l->hosts, a->id, m);
    }
    m->host.is_away = plug_is_away(a);
    m->host.is_leaving = a->drain != MU_DRAIN_NONE || a->unwell != NULL;
    if (m->host.is_away || m->registered_ms != a->reregistered_ms) {
        /* The agent may come back with another version, or other flags. */
        m->registered_ms = a->reregistered_ms;
        m->host.is_fresh = m->host.lacks_plugin = false;
    }
}

static void on_report(void *arg, const json_t *line, bool is_last)
{
    struct flo_member *m = arg;
    struct flo_leader *l = m->leader;
    if (!is_last) {
        return;
    }
    mu_auto_free struct flo_report *report = PLUG_NEW(struct flo_report);
    m->closer = l->host->timer_start(l->host, 0, on_question_over, m);
    m->host.lacks_plugin = strcmp(plug_text(line, "reason"), no_route) == 0;
    m->host.is_fresh = flo_report_decode(line, report);
    if (m->host.is_fresh) {
        l->version += flo_rules_learn(&l->plan, &l->hosts, m->host.report, report);
        free(m->host.report);
        m->host.report =
            report->is_gateway || report->count > 0 ? mu_steal(&report) : NULL;
    }
}

static void ask_host(struct flo_leader *l, const char *id, struct flo_member *m)
{
    mu_auto_free struct flo_question *q = PLUG_NEW(struct flo_question);
    q->trial = l->trial;
    q->is_drained = m->was_told_of_drain = m->host.is_leaving;
    /* No host acts on a change that the next leader may not know. */
    if (l->records.saved_version == l->version) {
        q->plan = l->plan;
        for (size_t i = q->plan.count; i-- > 0;) {
            if (q->plan.v[i].is_suspended) {
                MU_VEC_REMOVE(&q->plan, i);
            } else {
                flo_rules_address(&l->hosts, &m->host, &q->plan.v[i]);
            }
        }
    }
    json_auto_t *body = flo_question_encode(q);
    const struct plug_order order = {.agent_id = id,
                                     .path = FLO_AGENT_PATH,
                                     .body = body,
                                     .unsupported = no_route,
                                     .silence_ms = REPORT_MS};
    m->channel = plug_channel_open(l->host, l->core, &order, on_report, m);
    m->host.is_fresh &= m->channel != NULL;
}

static bool has_news(const struct flo_leader *l, const struct flo_member *m)
{
    const struct flo_host *h = &m->host;
    if (!h->is_fresh || h->report == NULL) {
        return !h->is_fresh;
    }
    return l->plan.count + h->report->count > 0 || l->trial.number != 0 ||
           h->is_leaving || m->was_told_of_drain;
}

static void ask_hosts(struct flo_leader *l)
{
    if (l->reader == NULL) {
        l->reader = l->core->read_begin(l->core, MU_Q_AGENTS, "");
    }
    bool is_round_over =
        l->core->read_next(l->reader, NEW_AGENTS_PER_TICK, on_host_row, l) <= 0;
    if (is_round_over) {
        l->core->read_end(mu_steal(&l->reader));
    }
    mu_map_foreach_safe (e, &l->hosts) {
        struct flo_member *m = e->value;
        if (!is_round_over && m->host.report == NULL && !has_news(l, m)) {
            continue;
        }
        if (l->core->query(l->core, MU_Q_AGENTS, e->key, on_host_row, l) <= 0) {
            forget_host(l, e->key);
        } else if (has_news(l, m) && m->channel == NULL && !m->host.is_away &&
                   !m->host.lacks_plugin) {
            ask_host(l, e->key, m);
        }
    }
}

/* ---- each tick ---- */

static void end_trial(struct flo_leader *l)
{
    if (l->trial.number != 0) {
        l->tried_cb(l->tried_arg);
        l->trial.number = 0;
    }
}

static void on_leader_tick(void *arg)
{
    struct flo_leader *l = arg;
    uint64_t now_ms = l->host->now_ms(l->host);
    l->timer = l->host->timer_start(l->host,
                                    l->trial.number != 0 ? TRIAL_TICK_MS : LEADER_TICK_MS,
                                    on_leader_tick, l);
    if (plug_records_check(&l->records, NULL) < 0) {
        return;
    }
    if (now_ms >= l->trial_until_ms || flo_rules_is_tried(&l->hosts, &l->trial)) {
        end_trial(l);
    }
    ask_hosts(l);
    for (size_t i = 0; i < l->plan.count; i++) {
        const struct flo_ip *ip = &l->plan.v[i].ip;
        enum flo_verdict verdict = flo_rules_verdict(&l->hosts, ip);
        if (!flo_ip_equals(&l->findings[i].ip, ip) || l->findings[i].verdict != verdict) {
            l->findings[i] = (struct flo_finding){*ip, verdict, now_ms};
        }
    }
    plug_records_save(&l->records, l->version);
}

static void tick_now(struct flo_leader *l)
{
    l->host->timer_cancel(l->host, l->timer);
    l->timer = l->host->timer_start(l->host, 0, on_leader_tick, l);
}

void flo_leader_try(
    struct flo_leader *l, const struct flo_ip *ip, bool is_provided, mu_cb cb, void *arg)
{
    MU_PRE(l->trial.number == 0);
    l->trial = (struct flo_trial){.number = (int64_t)(l->host->random(l->host) >> 2) + 1,
                                  .ip = *ip,
                                  .is_provided = is_provided};
    l->trial_until_ms = l->host->now_ms(l->host) + TRIAL_MS;
    l->tried_cb = cb;
    l->tried_arg = arg;
    (void)l->core->query(l->core, MU_Q_AGENTS, NULL, on_host_row, l);
    tick_now(l);
}

/* ---- the record ---- */

static bool decode_record(void *arg, const char *key, const char *value, size_t len)
{
    json_auto_t *json = json_loadb(value, len, 0, NULL);
    (void)key;
    return flo_plan_decode(json, &((struct flo_leader *)arg)->plan);
}

/* A restore neither gives the gateways an address, nor takes one from them. */
static void suspend_plan(struct flo_leader *l)
{
    for (size_t i = 0; i < l->plan.count; i++) {
        l->plan.v[i].is_suspended = true;
    }
    l->plan.removed.count = 0;
    plug_records_save(&l->records, ++l->version);
}

static void on_plan_loaded(void *arg, bool is_restored)
{
    struct flo_leader *l = arg;
    if (plug_records_load(&l->records, PLAN_KEY, decode_record, l, NULL)) {
        if (is_restored && l->plan.count + l->plan.removed.count > 0) {
            suspend_plan(l);
        }
        l->timer = l->host->timer_start(l->host, LEADER_TICK_MS, on_leader_tick, l);
    }
}

static void on_plan_lost(void *arg)
{
    struct flo_leader *l = arg;
    end_trial(l);
    l->host->timer_cancel(l->host, mu_steal(&l->timer));
    if (l->reader != NULL) {
        l->core->read_end(mu_steal(&l->reader));
    }
    mu_map_foreach_safe (e, &l->hosts) {
        forget_host(l, e->key);
    }
    mu_map_release(&l->hosts);
    memset(l->findings, 0, sizeof(l->findings));
    l->plan.count = l->plan.removed.count = 0;
    l->version = 0;
}

static void collect_plan(void *arg, struct plug_batch *batch)
{
    json_auto_t *json = flo_plan_encode(&((const struct flo_leader *)arg)->plan);
    plug_batch_put(batch, PLAN_KEY, json);
}

static void on_plan_saved(void *arg)
{
    tick_now(arg);
}

void flo_leader_save(struct flo_leader *l, struct mu_http_exchange *x)
{
    plug_records_answer(&l->records, x, ++l->version, json_object());
    plug_records_save(&l->records, l->version);
}

int flo_leader_start(struct flo_leader *l, struct mu_error *err)
{
    static const struct plug_record_kind kinds[] = {{PLAN_KEY, PLUG_FIELDS(FLO_PLAN)},
                                                    {0}};
    static const struct plug_records_user user = {.kinds = kinds,
                                                  .max_bytes = RECORD_BYTES_MAX,
                                                  .loaded = on_plan_loaded,
                                                  .lost = on_plan_lost,
                                                  .collect = collect_plan,
                                                  .saved = on_plan_saved};
    return plug_records_open(&l->records, l->host, &user, l, err);
}

void flo_leader_stop(struct flo_leader *l)
{
    plug_records_close(&l->records);
}
