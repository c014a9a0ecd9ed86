/* See codec.h. */
#include "codec.h"

#include "kit/codec_routes.h"

#define QUESTION_FIELDS(F) F(MAP, plan) F(MAP, trial) F(FLAG, drained)
PLUG_SHAPE(QUESTION, QUESTION_FIELDS);
#define TRIAL_FIELDS(F)                                                                  \
    F(NUMBER, number)                                                                    \
    F(TEXT, address)                                                                     \
    F(FLAG, provider) F(TEXT, source) F(TEXT, obstacle) F(FLAG, own) F(FLAG, answered)
PLUG_SHAPE(TRIAL, TRIAL_FIELDS);
#define STATUS_FIELDS(F)                                                                 \
    F(TEXT, address)                                                                     \
    F(TEXT, source)                                                                      \
    F(TEXT, state)                                                                       \
    F(NUMBER, peers_hash) F(FLAG, awaits_provider) F(TEXT, why) F(TEXT, output)
PLUG_SHAPE(STATUS, STATUS_FIELDS);
#define REPORT_FIELDS(F) F(FLAG, ok) F(FLAG, gateway) F(LIST, addresses) F(MAP, trial)
PLUG_SHAPE(REPORT, REPORT_FIELDS);
#define ORDER_FIELDS(F)                                                                  \
    F(MAP, address)                                                                      \
    F(NUMBER, wish)                                                                      \
    F(FLAG, hears_leader)                                                                \
    F(TEXT, gateway_dir) F(TEXT, program) F(TEXT, hostname) F(TEXT, own_ip)
PLUG_SHAPE(ORDER, ORDER_FIELDS);

/* ---- plans ---- */

static json_t *encode_ips(const struct flo_ips *list)
{
    json_t *json = json_array();
    for (size_t i = 0; i < list->count; i++) {
        (void)json_array_append_new(json, json_string(list->v[i].s));
    }
    return json;
}

static bool decode_ips(const json_t *json, struct flo_ips *out)
{
    out->count = 0;
    for (size_t i = 0; i < json_array_size(json); i++) {
        const char *text = json_string_value(json_array_get(json, i));
        struct flo_ip ip;
        if (text == NULL || !flo_ip_parse(text, &ip)) {
            return false;
        }
        (void)flo_ips_add(out, &ip);
    }
    return true;
}

static json_t *encode_address(const struct flo_address *a)
{
    json_t *json = json_object();
    plug_set(json, FLO_ADDRESS.address, json_string(a->ip.s));
    plug_set(json, FLO_ADDRESS.router_id, json_integer(a->router_id));
    plug_set(json, FLO_ADDRESS.provider, json_boolean(a->is_provided));
    plug_set(json, FLO_ADDRESS.peers, encode_ips(&a->peers));
    plug_set(json, FLO_ADDRESS.suspended, a->is_suspended ? json_true() : NULL);
    plug_set(json, FLO_ADDRESS.may_join, a->may_join ? json_true() : NULL);
    plug_set(json, FLO_ADDRESS.must_stay, a->must_stay ? json_true() : NULL);
    plug_set(json, FLO_ADDRESS.may_have_rival, a->may_have_rival ? json_true() : NULL);
    return json;
}

static bool decode_address(const json_t *json, struct flo_address *out)
{
    int64_t id = plug_get_number(json, FLO_ADDRESS.router_id);
    out->router_id = (uint32_t)id;
    out->is_provided = plug_get_flag(json, FLO_ADDRESS.provider);
    out->is_suspended = plug_get_flag(json, FLO_ADDRESS.suspended);
    out->may_join = plug_get_flag(json, FLO_ADDRESS.may_join);
    out->must_stay = plug_get_flag(json, FLO_ADDRESS.must_stay);
    out->may_have_rival = plug_get_flag(json, FLO_ADDRESS.may_have_rival);
    return id >= 1 && id <= UINT8_MAX &&
           flo_ip_parse(plug_get_text(json, FLO_ADDRESS.address), &out->ip) &&
           decode_ips(plug_get(json, FLO_ADDRESS.peers), &out->peers);
}

json_t *flo_plan_encode(const struct flo_plan *plan)
{
    json_t *json = json_object(), *list = json_array();
    for (size_t i = 0; i < plan->count; i++) {
        (void)json_array_append_new(list, encode_address(&plan->v[i]));
    }
    plug_set(json, FLO_PLAN.addresses, list);
    plug_set(json, FLO_PLAN.removed, encode_ips(&plan->removed));
    return json;
}

bool flo_plan_decode(const json_t *json, struct flo_plan *out)
{
    const json_t *list = plug_get(json, FLO_PLAN.addresses);
    if (!json_is_array(list) || json_array_size(list) > FLO_ADDRESSES_MAX) {
        return false;
    }
    for (out->count = 0; out->count < json_array_size(list); out->count++) {
        if (!decode_address(json_array_get(list, out->count), &out->v[out->count])) {
            return false;
        }
    }
    return decode_ips(plug_get(json, FLO_PLAN.removed), &out->removed);
}

/* ---- between the leader and an agent ---- */

static json_t *encode_trial(const struct flo_trial *t)
{
    if (t->number == 0) {
        return NULL;
    }
    json_t *json = json_object();
    plug_set(json, TRIAL.number, json_integer(t->number));
    plug_set(json, TRIAL.address, json_string(t->ip.s));
    plug_set(json, TRIAL.provider, json_boolean(t->is_provided));
    plug_set(json, TRIAL.source, json_string(t->source.s));
    plug_set(json, TRIAL.obstacle, plug_string(t->obstacle));
    plug_set(json, TRIAL.own, json_boolean(t->is_own));
    plug_set(json, TRIAL.answered, json_boolean(t->is_answered));
    return json;
}

static bool decode_trial(const json_t *json, struct flo_trial *out)
{
    *out = (struct flo_trial){.number = plug_get_number(json, TRIAL.number),
                              .is_provided = plug_get_flag(json, TRIAL.provider),
                              .is_own = plug_get_flag(json, TRIAL.own),
                              .is_answered = plug_get_flag(json, TRIAL.answered)};
    FLO_PRINT(out->obstacle, "%s", plug_get_text(json, TRIAL.obstacle));
    (void)flo_ip_parse(plug_get_text(json, TRIAL.source), &out->source); /* optional */
    return json == NULL || flo_ip_parse(plug_get_text(json, TRIAL.address), &out->ip);
}

json_t *flo_question_encode(const struct flo_question *question)
{
    json_t *json = json_object();
    plug_set(json, QUESTION.plan, flo_plan_encode(&question->plan));
    plug_set(json, QUESTION.trial, encode_trial(&question->trial));
    plug_set(json, QUESTION.drained, json_boolean(question->is_drained));
    return json;
}

bool flo_question_decode(const json_t *json, struct flo_question *out)
{
    out->is_drained = plug_get_flag(json, QUESTION.drained);
    return flo_plan_decode(plug_get(json, QUESTION.plan), &out->plan) &&
           decode_trial(plug_get(json, QUESTION.trial), &out->trial);
}

json_t *flo_report_encode(const struct flo_report *report)
{
    json_t *json = json_object(), *list = json_array();
    for (size_t i = 0; i < report->count; i++) {
        (void)json_array_append_new(list, flo_status_encode(&report->v[i]));
    }
    plug_set(json, REPORT.ok, json_true());
    plug_set(json, REPORT.gateway, json_boolean(report->is_gateway));
    plug_set(json, REPORT.addresses, list);
    plug_set(json, REPORT.trial, encode_trial(&report->trial));
    return json;
}

bool flo_report_decode(const json_t *json, struct flo_report *out)
{
    const json_t *list = plug_get(json, REPORT.addresses);
    if (!plug_get_flag(json, REPORT.ok) || json_array_size(list) > FLO_ADDRESSES_MAX) {
        return false;
    }
    out->is_gateway = plug_get_flag(json, REPORT.gateway);
    for (out->count = 0; out->count < json_array_size(list); out->count++) {
        if (!flo_status_decode(json_array_get(list, out->count), &out->v[out->count])) {
            return false;
        }
    }
    return decode_trial(plug_get(json, REPORT.trial), &out->trial);
}

/* ---- between an agent and a keeper, which may be of the previous version ---- */

json_t *flo_order_encode(const struct flo_order *order)
{
    json_t *json = json_object();
    plug_set(json, ORDER.address, encode_address(&order->address));
    plug_set(json, ORDER.wish, json_integer(order->wish));
    plug_set(json, ORDER.hears_leader, json_boolean(order->has_majority));
    plug_set(json, ORDER.gateway_dir, json_string(order->gateway_dir));
    plug_set(json, ORDER.program, json_string(order->program));
    plug_set(json, ORDER.hostname, json_string(order->hostname));
    plug_set(json, ORDER.own_ip, json_string(order->own_ip));
    return json;
}

bool flo_order_decode(const json_t *json, struct flo_order *out)
{
    int64_t wish = plug_get_number(json, ORDER.wish);
    out->wish = wish >= 0 && wish < FLO_WISHES ? (enum flo_wish)wish : FLO_CARRY_ON;
    out->has_majority = plug_get_flag(json, ORDER.hears_leader);
    out->gateway_dir = plug_get_text(json, ORDER.gateway_dir);
    out->program = plug_get_text(json, ORDER.program);
    out->hostname = plug_get_text(json, ORDER.hostname);
    out->own_ip = plug_get_text(json, ORDER.own_ip);
    return decode_address(plug_get(json, ORDER.address), &out->address);
}

json_t *flo_status_encode(const struct flo_status *status)
{
    json_t *json = json_object();
    plug_set(json, STATUS.address, json_string(status->ip.s));
    plug_set(json, STATUS.source, json_string(status->source.s));
    plug_set(json, STATUS.state, json_string(flo_state_names[status->state]));
    plug_set(json, STATUS.peers_hash, json_integer(status->peers_hash));
    plug_set(json, STATUS.awaits_provider, json_boolean(status->awaits_provider));
    plug_set(json, STATUS.why, plug_string(status->why));
    plug_set(json, STATUS.output, plug_string(status->output));
    return json;
}

bool flo_status_decode(const json_t *json, struct flo_status *out)
{
    *out = (struct flo_status){
        .peers_hash = (uint32_t)plug_get_number(json, STATUS.peers_hash),
        .awaits_provider = plug_get_flag(json, STATUS.awaits_provider)};
    for (enum flo_state state = FLO_UNKNOWN; state < FLO_STATES; state++) {
        if (plug_has_text(json, STATUS.state, flo_state_names[state])) {
            out->state = state;
        }
    }
    FLO_PRINT(out->why, "%s", plug_get_text(json, STATUS.why));
    FLO_PRINT(out->output, "%s", plug_get_text(json, STATUS.output));
    (void)flo_ip_parse(plug_get_text(json, STATUS.source), &out->source); /* optional */
    return flo_ip_parse(plug_get_text(json, STATUS.address), &out->ip);
}
