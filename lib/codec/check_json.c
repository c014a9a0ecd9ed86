/* See check_json.h. */
#include "codec/check_json.h"

/* Some members have other names in Marathon: `ignore_1xx` is ignoreHttp1xx, `keep` is
 * preserveLastResponse, `grace` is gracePeriodSeconds, `max` is maxConsecutiveFailures,
 * and `statuses` is httpStatusCodesForReady. */
static void check_encode(struct mu_jw *w, const struct mu_check *c)
{
    mu_jw_object_begin(w);
    mu_jw_kv_int(w, "purpose", c->purpose);
    mu_jw_kv_int(w, "proto", c->protocol);
    mu_jw_opt_true(w, "inside", c->is_inside);
    mu_jw_opt_true(w, "ipv6", c->is_ipv6);
    mu_jw_opt_true(w, "ignore_1xx", c->ignore_1xx);
    mu_jw_opt_true(w, "keep", c->keep_response);
    mu_jw_opt_true(w, "has_port", c->has_port);
    mu_jw_opt_uint(w, "port", c->port);
    mu_jw_opt_uint(w, "index", c->port_index);
    mu_jw_opt_text(w, "port_name", c->port_name);
    mu_jw_opt_text(w, "name", c->name);
    mu_jw_opt_text(w, "path", c->path);
    mu_jw_opt_text(w, "cmd", c->command);
    mu_jw_opt_uint(w, "delay", c->delay_ms);
    mu_jw_opt_uint(w, "interval", c->interval_ms);
    mu_jw_opt_uint(w, "timeout", c->timeout_ms);
    mu_jw_opt_uint(w, "grace", c->grace_ms);
    mu_jw_opt_uint(w, "max", c->max_failures);
    /* Without this list, the statuses from 200 to 399 mean success. */
    if (c->status_count > 0) {
        mu_jw_key(w, "statuses");
        mu_jw_array_begin(w);
        for (size_t i = 0; i < c->status_count; i++) {
            mu_jw_int(w, c->statuses[i]);
        }
        mu_jw_array_end(w);
    }
    mu_jw_object_end(w);
}

void checks_encode(struct mu_jw *w, const char *key, const struct mu_checks *c)
{
    if (c->count == 0) {
        return;
    }
    mu_jw_key(w, key);
    mu_jw_array_begin(w);
    for (size_t i = 0; i < c->count; i++) {
        check_encode(w, &c->v[i]);
    }
    mu_jw_array_end(w);
}

static void check_decode(struct mu_jr *r, const struct mu_jv *o, struct mu_check *c)
{
    /* Refuse numbers above the last value of each enum, so that no `switch` sees an
     * unknown value. */
    c->purpose = (uint32_t)mu_jr_uint(r, o, "purpose", MU_CHECK_GENERAL);
    c->protocol = (uint32_t)mu_jr_uint(r, o, "proto", MU_CHECK_COMMAND);
    c->is_inside = mu_jr_bool(r, o, "inside");
    c->is_ipv6 = mu_jr_bool(r, o, "ipv6");
    c->ignore_1xx = mu_jr_bool(r, o, "ignore_1xx");
    c->keep_response = mu_jr_bool(r, o, "keep");
    c->has_port = mu_jr_bool(r, o, "has_port");
    c->port = (uint16_t)mu_jr_uint(r, o, "port", UINT16_MAX);
    c->port_index = (uint32_t)mu_jr_uint(r, o, "index", UINT32_MAX);
    c->port_name = mu_jr_strdup(r, o, "port_name");
    c->name = mu_jr_strdup(r, o, "name");
    c->path = mu_jr_strdup(r, o, "path");
    c->command = mu_jr_strdup(r, o, "cmd");
    c->delay_ms = mu_jr_uint(r, o, "delay", INT64_MAX);
    c->interval_ms = mu_jr_uint(r, o, "interval", INT64_MAX);
    c->timeout_ms = mu_jr_uint(r, o, "timeout", INT64_MAX);
    c->grace_ms = mu_jr_uint(r, o, "grace", INT64_MAX);
    c->max_failures = (uint32_t)mu_jr_uint(r, o, "max", UINT32_MAX);
    mu_jv_foreach(e, mu_jr_array(r, o, "statuses"))
    {
        mu_check_add_status(c, (uint16_t)mu_jv_int(e));
    }
    /* Both enums begin with 1, so 0 means that the member is absent. */
    if (c->purpose == 0 || c->protocol == 0) {
        mu_jr_fail(r, "checks", "a purpose and a protocol were expected");
    }
}

void checks_decode(struct mu_jr *r,
                   const struct mu_jv *o,
                   const char *key,
                   struct mu_checks *out)
{
    mu_jv_foreach(e, mu_jr_objects(r, o, key))
    {
        check_decode(r, e, mu_checks_add(out));
    }
}

/* A result does not name its check. The position in the list shows which check it belongs
 * to. So the list also has an entry for each check that has no result yet. */
static void result_encode(struct mu_jw *w, const struct mu_check_result *x)
{
    mu_jw_object_begin(w);
    mu_jw_opt_true(w, "known", x->is_known);
    mu_jw_opt_true(w, "good", x->is_good);
    mu_jw_opt_uint(w, "failures", x->failures);
    /* In Marathon, these times are firstSuccess, lastSuccess and lastFailure. */
    mu_jw_opt_int(w, "first", x->first_success_ms);
    mu_jw_opt_int(w, "last", x->last_success_ms);
    mu_jw_opt_int(w, "failed", x->last_failure_ms);
    mu_jw_opt_text(w, "cause", x->cause);
    mu_jw_opt_int(w, "status", x->status);
    mu_jw_opt_text(w, "type", x->content_type);
    mu_jw_opt_text(w, "body", x->body);
    mu_jw_object_end(w);
}

void check_results_encode(struct mu_jw *w,
                          const char *key,
                          const struct mu_check_results *r)
{
    if (r->count == 0) {
        return;
    }
    mu_jw_key(w, key);
    mu_jw_array_begin(w);
    for (size_t i = 0; i < r->count; i++) {
        result_encode(w, &r->v[i]);
    }
    mu_jw_array_end(w);
}

void check_results_decode(struct mu_jr *r,
                          const struct mu_jv *o,
                          const char *key,
                          struct mu_check_results *out)
{
    mu_jv_foreach(e, mu_jr_objects(r, o, key))
    {
        struct mu_check_result *x = mu_check_results_add(out);
        x->is_known = mu_jr_bool(r, e, "known");
        x->is_good = mu_jr_bool(r, e, "good");
        x->failures = (uint32_t)mu_jr_uint(r, e, "failures", UINT32_MAX);
        x->first_success_ms = mu_jr_int(r, e, "first");
        x->last_success_ms = mu_jr_int(r, e, "last");
        x->last_failure_ms = mu_jr_int(r, e, "failed");
        x->cause = mu_jr_strdup(r, e, "cause");
        x->status = (int32_t)mu_jr_int(r, e, "status");
        x->content_type = mu_jr_strdup(r, e, "type");
        x->body = mu_jr_strdup(r, e, "body");
    }
}
