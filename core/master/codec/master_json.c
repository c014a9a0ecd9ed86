/* See master_json.h. As in Mesos, the master stores its agents, but not their tasks. The
 * agents report their tasks when they register again. */
#include "master/codec/master_json.h"

#include <string.h>

#include "codec/message_json.h"
#include "master/codec/settings_json.h"

#define AGENTS "agents/"

void master_record_key(const struct master_record *rec, struct mu_buf *out)
{
    const char *key = settings_key(rec->kind);
    if (key != NULL) {
        mu_buf_puts(out, key);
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
    if (rec->kind == MASTER_RECORD_AGENT) {
        encode_agent(w, rec);
    } else {
        settings_encode(w, rec->kind, &rec->settings);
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
    if (x.kind == MASTER_RECORD_AGENT) {
        decode_agent(r, o, &x);
    } else {
        settings_decode(r, o, x.kind, &x.settings);
    }
    if (r->status < 0) {
        master_record_release(&x);
        return r->status;
    }
    *out = x;
    return 0;
}
