/* See app_extra_json.h. This file reads what lib/domain/app/app_write.c writes. */
#include "records/app_extra_json.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "apps/app_executor.h"
#include "base/alloc.h"
#include "base/map.h"
#include "domain/app/app.h"
#include "domain/texts.h"

/* The same limit as for a request body (MU_HTTP_BODY_MAX). The registry refuses values of
 * more than 1 MiB in any case. */
#define EXTRA_MAX (8u * 1024 * 1024)
/* A greater number of seconds would not fit into an int64_t as milliseconds. */
#define SECONDS_MAX (INT64_MAX / 1000)

/* ---- writing ---- */

/* Write the environment as Marathon shows it: plain variables and secrets in one list. */
static void env_write(struct mu_jw *w, const struct mu_app *a)
{
    if (a->secret_env.count == 0) {
        return;
    }
    mu_jw_key(w, "env");
    mu_jw_object_begin(w);
    for (size_t i = 0; i < a->env.count; i++) {
        mu_jw_kv_string(w, a->env.v[i].key, a->env.v[i].value);
    }
    for (size_t i = 0; i < a->secret_env.count; i++) {
        mu_jw_key(w, a->secret_env.v[i].key);
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "secret", a->secret_env.v[i].value);
        mu_jw_object_end(w);
    }
    mu_jw_object_end(w);
}

/* Write the members that Muster does not interpret. No member is written twice, because
 * app_extra_decode() has removed all interpreted members from a->extra_json. */
static void kept_write(struct mu_jw *w, const struct mu_app *a)
{
    json_auto_t *kept = a->extra_json == NULL ? NULL : json_loads(a->extra_json, 0, NULL);
    const char *key;
    json_t *value;
    json_object_foreach (kept, key, value) {
        /* A member can be a string or a number. json_dumps() refuses such values without
         * JSON_ENCODE_ANY. */
        mu_auto_free char *text =
            json_dumps(value, JSON_COMPACT | JSON_SORT_KEYS | JSON_ENCODE_ANY);
        mu_jw_key(w, key);
        mu_jw_raw(w, text, strlen(text));
    }
}

char *app_extra_encode(const struct mu_app *a)
{
    struct mu_buf out;
    struct mu_jw w;
    mu_buf_init(&out, EXTRA_MAX);
    mu_jw_init(&w, &out);
    mu_jw_object_begin(&w);
    mu_app_write_parts(&w, a);
    env_write(&w, a);
    kept_write(&w, a);
    mu_jw_object_end(&w);
    if (out.len <= 2) { /* {} */
        mu_buf_release(&out);
        return NULL;
    }
    return mu_buf_take(&out);
}

/* ---- reading ---- */

static uint64_t read_seconds(struct mu_jr *r, const struct mu_jv *o, const char *key)
{
    return mu_jr_uint(r, o, key, SECONDS_MAX) * 1000;
}

static void read_protocol(struct mu_jr *r, const struct mu_jv *o, struct mu_check *c)
{
    static const struct mu_check kinds[] = {
        {.protocol = MU_CHECK_HTTP},    {.protocol = MU_CHECK_HTTP, .is_inside = true},
        {.protocol = MU_CHECK_HTTPS},   {.protocol = MU_CHECK_HTTPS, .is_inside = true},
        {.protocol = MU_CHECK_TCP},     {.protocol = MU_CHECK_TCP, .is_inside = true},
        {.protocol = MU_CHECK_COMMAND},
    };
    const char *name = mu_jr_string(r, o, "protocol");
    for (size_t i = 0; name != NULL && i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        /* Use the names of app_write.c, so that reading and writing cannot differ. */
        if (strcmp(app_check_protocol_name(&kinds[i]), name) == 0) {
            c->protocol = kinds[i].protocol;
            c->is_inside = kinds[i].is_inside;
            return;
        }
    }
    mu_jr_fail(r, "protocol", "a protocol of a check was expected");
}

static void read_port(struct mu_jr *r, const struct mu_jv *o, struct mu_check *c)
{
    c->has_port = mu_jv_get(o, "port") != NULL;
    c->port = (uint16_t)mu_jr_uint(r, o, "port", UINT16_MAX);
    /* The index is used only if `port` is absent. */
    c->port_index = (uint32_t)mu_jr_uint(r, o, "portIndex", UINT16_MAX);
}

static void read_timing(struct mu_jr *r, const struct mu_jv *o, struct mu_check *c)
{
    c->interval_ms = read_seconds(r, o, "intervalSeconds");
    c->timeout_ms = read_seconds(r, o, "timeoutSeconds");
    c->delay_ms = read_seconds(r, o, "delaySeconds");
}

static void read_health(struct mu_jr *r, const struct mu_jv *o, struct mu_check *c)
{
    read_protocol(r, o, c);
    read_port(r, o, c);
    read_timing(r, o, c);
    c->path = mu_jr_strdup(r, o, "path");
    const struct mu_jv *command = mu_jr_object(r, o, "command");
    c->command = command == NULL ? NULL : mu_jr_strdup(r, command, "value");
    c->grace_ms = read_seconds(r, o, "gracePeriodSeconds");
    c->max_failures = (uint32_t)mu_jr_uint(r, o, "maxConsecutiveFailures", UINT32_MAX);
    const char *ip = mu_jr_string(r, o, "ipProtocol");
    /* IPv4 is Marathon's default. */
    c->is_ipv6 = ip != NULL && strcmp(ip, "IPv6") == 0;
    c->ignore_1xx = mu_jr_bool(r, o, "ignoreHttp1xx");
}

static void read_readiness(struct mu_jr *r, const struct mu_jv *o, struct mu_check *c)
{
    read_protocol(r, o, c);
    read_timing(r, o, c);
    c->name = mu_jr_strdup(r, o, "name");
    c->path = mu_jr_strdup(r, o, "path");
    /* As in Marathon, a readiness check refers to its port by name, not by number or
     * index. */
    c->port_name = mu_jr_strdup(r, o, "portName");
    c->keep_response = mu_jr_bool(r, o, "preserveLastResponse");
    mu_jv_foreach(e, mu_jr_array(r, o, "httpStatusCodesForReady"))
    {
        mu_check_add_status(c, (uint16_t)mu_jv_int(e));
    }
}

static void read_general(struct mu_jr *r, const struct mu_jv *o, struct mu_check *c)
{
    read_timing(r, o, c);
    /* A check of Mesos has no member for the protocol. Instead, it has one of the members
     * exec, tcp and http. */
    const struct mu_jv *exec = mu_jr_object(r, o, "exec");
    if (exec != NULL) {
        const struct mu_jv *command = mu_jr_object(r, exec, "command");
        c->protocol = MU_CHECK_COMMAND;
        c->command = command == NULL ? NULL : mu_jr_strdup(r, command, "shell");
        return;
    }
    const struct mu_jv *tcp = mu_jr_object(r, o, "tcp");
    const struct mu_jv *http = mu_jr_object(r, o, "http");
    c->protocol = tcp != NULL ? MU_CHECK_TCP : MU_CHECK_HTTP;
    /* Mesos runs these checks from inside the task's network. */
    c->is_inside = true;
    read_port(r, tcp != NULL ? tcp : http, c);
    if (http != NULL) {
        const char *scheme = mu_jr_string(r, http, "scheme");
        c->path = mu_jr_strdup(r, http, "path");
        if (scheme != NULL && strcmp(scheme, "HTTPS") == 0) {
            c->protocol = MU_CHECK_HTTPS;
        }
    }
}

static void
read_list(struct mu_jr *r,
          const struct mu_jv *o,
          const char *key,
          uint32_t purpose,
          void (*read)(struct mu_jr *r, const struct mu_jv *o, struct mu_check *c),
          struct mu_app *a)
{
    mu_jv_foreach(e, mu_jr_array(r, o, key))
    {
        struct mu_check *c = mu_checks_add(&a->checks);
        c->purpose = purpose;
        read(r, e, c);
    }
}

static int64_t read_limit(const struct mu_jv *o, const char *key)
{
    const struct mu_jv *v = mu_jv_get(o, key);
    /* A limit is a number or the string "unlimited". */
    /* 1.001 * 1000 is a little less than 1001 in binary, so round instead of
     * truncating. */
    return mu_jv_is(v, MU_JV_TEXT) ? MU_UNLIMITED : llround(mu_jv_number(v) * 1000.0);
}

static void read_secrets(struct mu_jr *r, const struct mu_jv *o, struct mu_app *a)
{
    mu_jv_foreach_member(key, mu_jr_object(r, o, "secrets"))
    {
        const char *source = mu_jr_string(r, key + 1, "source");
        mu_pairs_add(&a->secrets, key->u.text, source == NULL ? "" : source);
    }
    const struct mu_jv *env = mu_jr_object(r, o, "env");
    struct mu_map plain = {0};
    if (env != NULL) {
        texts_pairs_index(&a->env, &plain);
    }
    mu_jv_foreach_member(key, env)
    {
        const char *name = mu_jv_text(mu_jv_get(key + 1, "secret"));
        /* The first release did not update `extra` when a client replaced a secret with a
         * plain value. So the plain value takes precedence. */
        if (name != NULL && mu_map_get(&plain, key->u.text) == NULL) {
            mu_pairs_add(&a->secret_env, key->u.text, name);
        }
    }
    mu_map_release(&plain);
}

static int64_t read_executor_amount(const json_t *extra, const char *name)
{
    double milli = 1000 * json_number_value(json_object_get(
                              json_object_get(extra, "executorResources"), name));
    return milli > 0 && milli < 1e18 ? (int64_t)(milli + 0.5) : 0;
}

/* Read the members that struct mu_app has fields for. */
static void read_own(struct mu_jr *r, const struct mu_jv *o, struct mu_app *a)
{
    read_list(r, o, "healthChecks", MU_CHECK_HEALTH, read_health, a);
    read_list(r, o, "readinessChecks", MU_CHECK_READINESS, read_readiness, a);
    const struct mu_jv *general = mu_jr_object(r, o, "check");
    if (general != NULL) {
        struct mu_check *c = mu_checks_add(&a->checks);
        c->purpose = MU_CHECK_GENERAL;
        read_general(r, general, c);
    }
    /* `env` contains plain variables and secrets. read_secrets() reads only the
     * secrets. */
    read_secrets(r, o, a);
    const struct mu_jv *limits = mu_jr_object(r, o, "resourceLimits");
    a->limits.cpus_milli = read_limit(limits, "cpus");
    a->limits.mem_milli = read_limit(limits, "mem");
}

void app_extra_decode(struct mu_jr *r, const char *text, struct mu_app *a)
{
    static const char *const own[] = {
        "healthChecks", "readinessChecks", "check", "secrets", "env", "resourceLimits"};
    if (text == NULL) {
        return;
    }
    json_auto_t *o = json_loads(text, 0, NULL);
    if (!json_is_object(o)) {
        mu_jr_fail(r, "extra", "a string that contains a JSON object was expected");
        return;
    }
    mu_auto_free char *plain = json_dumps(o, JSON_COMPACT);
    mu_auto_jv struct mu_jv *tree = mu_jv_parse(plain, strlen(plain));
    read_own(r, tree, a);
    if (plug_app_has_executor(a)) {
        a->executor_cpus_milli = read_executor_amount(o, "cpus");
        a->executor_mem_milli = read_executor_amount(o, "mem");
        a->executor_disk_milli = read_executor_amount(o, "disk");
    }
    /* Remove the members that struct mu_app has fields for. The remaining members are
     * kept as JSON text. */
    for (size_t i = 0; i < sizeof(own) / sizeof(own[0]); i++) {
        (void)json_object_del(o, own[i]); /* fails for absent members, which is fine */
    }
    /* The members are sorted, because definitions are compared by this text. */
    char *rest =
        json_object_size(o) == 0 ? NULL : json_dumps(o, JSON_COMPACT | JSON_SORT_KEYS);
    mu_text_set(&a->extra_json, rest);
    free(rest);
}
