/* See master_json.h. As in Mesos, the master stores its agents, but not their tasks. The
 * agents report their tasks when they register again. */
#include "master/codec/master_json.h"

#include <string.h>

#include "base/alloc.h"
#include "codec/json_util.h"
#include "codec/message_json.h"
#include "master/machine/master.h"

/* ---- settings ---- */

/* Converts the operators' settings (weights, quotas and maintenance, in struct
 * master_settings) to JSON and back, for the registry. */

/* Masters of later versions read these records, so a member never
 * changes its name or meaning. */

/* Each agent has its own key, so MASTER_RECORD_AGENT has no entry. */
static const char *const keys[] = {
    [MASTER_RECORD_WEIGHTS] = "weights",
    [MASTER_RECORD_QUOTAS] = "quotas",
    [MASTER_RECORD_MAINTENANCE] = "maintenance",
};

/* Return the enum master_record_kind of a key. Returns MASTER_RECORD_AGENT for every key
 * that does not name a setting. */
static uint32_t settings_kind(const char *key)
{
    for (uint32_t i = MASTER_RECORD_WEIGHTS; i < MU_COUNT_OF(keys); i++) {
        if (strcmp(keys[i], key) == 0) {
            return i;
        }
    }
    return MASTER_RECORD_AGENT;
}

/* ---- encode ---- */

static void encode_weights(struct mu_jw *w, const struct role_weights *weights)
{
    mu_jw_key(w, "roles");
    mu_jw_array_begin(w);
    for (size_t i = 0; i < weights->count; i++) {
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "role", weights->v[i].role);
        mu_jw_opt_uint(w, "weight", weights->v[i].weight_milli);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

static void encode_item(struct mu_jw *w, const struct quota_item *item)
{
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "name", item->name);
    mu_jw_opt_int(w, "guarantee", item->guarantee_milli);
    /* A limit of 0 is not the same as no limit. */
    if (item->limit_milli != INT64_MAX) {
        mu_jw_kv_int(w, "limit", item->limit_milli);
    }
    mu_jw_object_end(w);
}

static void encode_quotas(struct mu_jw *w, const struct role_quotas *quotas)
{
    mu_jw_key(w, "roles");
    mu_jw_array_begin(w);
    for (size_t i = 0; i < quotas->count; i++) {
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "role", quotas->v[i].role);
        mu_jw_key(w, "resources");
        mu_jw_array_begin(w);
        for (size_t k = 0; k < quotas->v[i].count; k++) {
            encode_item(w, &quotas->v[i].v[k]);
        }
        mu_jw_array_end(w);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

static void encode_machines(struct mu_jw *w, const char *key, const struct mu_machines *m)
{
    mu_jw_key(w, key);
    mu_jw_array_begin(w);
    for (size_t i = 0; i < m->count; i++) {
        mu_jw_object_begin(w);
        mu_jw_opt_string(w, "hostname", m->v[i].hostname);
        mu_jw_opt_string(w, "ip", m->v[i].ip);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

static void encode_maintenance(struct mu_jw *w, const struct maintenance *m)
{
    mu_jw_key(w, "windows");
    mu_jw_array_begin(w);
    for (size_t i = 0; i < m->window_count; i++) {
        mu_jw_object_begin(w);
        mu_jw_kv_int(w, "start", m->windows[i].start_ns);
        mu_jw_opt_uint(w, "duration", m->windows[i].duration_ns);
        encode_machines(w, "machines", &m->windows[i].machines);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
    encode_machines(w, "down", &m->down);
}

/* ---- decode ---- */

static void
decode_weights(struct mu_jr *r, const struct mu_jv *o, struct role_weights *out)
{
    mu_jv_foreach(item, mu_jr_array(r, o, "roles"))
    {
        const char *role = mu_jr_string(r, item, "role");
        uint64_t weight = mu_jr_uint(r, item, "weight", INT64_MAX);
        if (role == NULL || weight == 0) {
            mu_jr_fail(r, "roles", "a role and its weight were expected");
        } else {
            role_weights_set(out, role, weight);
        }
    }
}

static void decode_items(struct mu_jr *r, const struct mu_jv *o, struct role_quota *out)
{
    mu_jv_foreach(item, mu_jr_array(r, o, "resources"))
    {
        const char *name = mu_jr_string(r, item, "name");
        if (name == NULL) {
            mu_jr_fail(r, "resources", "a name was expected");
            return;
        }
        struct quota_item *q = role_quota_item(out, name);
        q->guarantee_milli = mu_jr_int(r, item, "guarantee");
        if (mu_jv_get(item, "limit") != NULL) {
            q->limit_milli = mu_jr_int(r, item, "limit");
        }
    }
}

static void decode_quotas(struct mu_jr *r, const struct mu_jv *o, struct role_quotas *out)
{
    mu_jv_foreach(item, mu_jr_array(r, o, "roles"))
    {
        const char *role = mu_jr_string(r, item, "role");
        if (role == NULL) {
            mu_jr_fail(r, "roles", "a role was expected");
        } else {
            decode_items(r, item, role_quotas_add(out, role));
        }
    }
}

static void decode_machines(struct mu_jr *r,
                            const struct mu_jv *o,
                            const char *key,
                            struct mu_machines *out)
{
    mu_jv_foreach(item, mu_jr_array(r, o, key))
    {
        machines_add(out, mu_jr_string(r, item, "hostname"), mu_jr_string(r, item, "ip"));
    }
}

static void
decode_maintenance(struct mu_jr *r, const struct mu_jv *o, struct maintenance *out)
{
    mu_jv_foreach(item, mu_jr_array(r, o, "windows"))
    {
        struct maintenance_window *w = maintenance_add_window(out);
        w->start_ns = mu_jr_int(r, item, "start");
        w->duration_ns = mu_jr_uint(r, item, "duration", INT64_MAX);
        decode_machines(r, item, "machines", &w->machines);
    }
    decode_machines(r, o, "down", &out->down);
}

/* ---- records ---- */

#define AGENTS "agents/"

void master_record_key(const struct master_record *rec, struct mu_buf *out)
{
    if (rec->kind != MASTER_RECORD_AGENT) {
        mu_buf_puts(out, keys[rec->kind]);
    } else {
        mu_buf_printf(out, AGENTS "%s", rec->agent.id.s);
    }
}

static void encode_drain(struct mu_jw *w, const struct master_drain *d)
{
    mu_jw_opt_true(w, "deactivated", d->deactivated);
    mu_jw_opt_uint(w, "drain", d->state);
    /* A grace period of 0 is not the same as no grace period. */
    if (d->has_grace) {
        mu_jw_kv_int(w, "grace", (int64_t)d->grace_ms);
    }
    mu_jw_opt_true(w, "mark_gone", d->mark_gone);
    mu_jw_opt_int(w, "drain_since", d->began_ms);
    mu_jw_opt_int(w, "drain_deadline", d->deadline_ms);
}

static void encode_agent(struct mu_jw *w, const struct master_record *rec)
{
    mu_jw_kv_int(w, "state", rec->state);
    mu_jw_kv_int(w, "since", rec->since_ms);
    encode_drain(w, &rec->drain);
    mu_jw_key(w, "agent");
    agent_info_encode(w, &rec->agent);
}

void master_record_encode(struct mu_buf *out, const struct master_record *rec)
{
    struct mu_jw jw, *w = &jw;
    mu_jw_init(w, out);
    mu_jw_object_begin(w);
    switch ((enum master_record_kind)rec->kind) {
    case MASTER_RECORD_AGENT:
        encode_agent(w, rec);
        break;
    case MASTER_RECORD_WEIGHTS:
        encode_weights(w, &rec->settings.weights);
        break;
    case MASTER_RECORD_QUOTAS:
        encode_quotas(w, &rec->settings.quotas);
        break;
    case MASTER_RECORD_MAINTENANCE:
        encode_maintenance(w, &rec->settings.maintenance);
        break;
    }
    mu_jw_object_end(w);
}

static void
decode_agent(struct mu_jr *r, const struct mu_jv *o, struct master_record *out)
{
    /* Refuse a number above the last value of the enum. */
    out->state = (uint32_t)mu_jr_uint(r, o, "state", MASTER_AGENT_GONE);
    out->since_ms = mu_jr_int(r, o, "since");
    out->drain = (struct master_drain){
        .deactivated = mu_jr_bool(r, o, "deactivated"),
        .state = (uint32_t)mu_jr_uint(r, o, "drain", MU_DRAINED),
        .has_grace = mu_jv_get(o, "grace") != NULL,
        .grace_ms = mu_jr_uint(r, o, "grace", INT64_MAX),
        .mark_gone = mu_jr_bool(r, o, "mark_gone"),
        .began_ms = mu_jr_int(r, o, "drain_since"),
        .deadline_ms = mu_jr_int(r, o, "drain_deadline"),
    };
    /* Without the member `agent`, the id stays empty, and the check below refuses the
     * record. */
    agent_info_decode(r, mu_jv_get(o, "agent"), &out->agent);
    /* The states begin with 1, so 0 means that the member is absent. */
    if (out->state == 0 || MU_ID_EMPTY(out->agent.id)) {
        mu_jr_fail(r, "agent", "a state and an agent with an id were expected");
    }
}

int master_record_decode(const char *key,
                         const void *data,
                         size_t len,
                         struct master_record *out,
                         struct mu_error *err)
{
    struct mu_jr reader = {.err = err}, *r = &reader;
    struct master_record x = {.kind = settings_kind(key)};
    if (x.kind == MASTER_RECORD_AGENT && strncmp(key, AGENTS, strlen(AGENTS)) != 0) {
        return mu_fail(err, MU_E_UNSUPPORTED, "a later version has written this record");
    }
    mu_auto_jv struct mu_jv *o = mu_jr_load(r, data, len, MU_JOURNAL_RECORD_MAX);
    if (o == NULL) {
        return r->status;
    }
    switch ((enum master_record_kind)x.kind) {
    case MASTER_RECORD_AGENT:
        decode_agent(r, o, &x);
        break;
    case MASTER_RECORD_WEIGHTS:
        decode_weights(r, o, &x.settings.weights);
        break;
    case MASTER_RECORD_QUOTAS:
        decode_quotas(r, o, &x.settings.quotas);
        break;
    case MASTER_RECORD_MAINTENANCE:
        decode_maintenance(r, o, &x.settings.maintenance);
        break;
    }
    if (r->status < 0) { /* the decoders also write to x if they fail */
        master_record_release(&x);
        return r->status;
    }
    *out = x;
    return 0;
}
