/* Writes the members of an app's JSON object that are the same in Marathon's API and in
 * the app's registry record. lib/records/app_extra_json.c reads them
 * from the record.
 *
 * An old master (built from commit 9420823) does not interpret these members. It keeps
 * them in the record's member `extra` and passes them to its clients unchanged. So the
 * record has them in the form that Marathon's clients expect.
 *
 * This file is not in lib/codec, because plugins call its public functions, and
 * libmuster consists of lib/base and lib/domain only.
 */
#include "domain/app/app.h"

#include <string.h>

#include "base/check.h"

const char *app_check_protocol_name(const struct mu_check *c)
{
    switch ((enum mu_check_protocol)c->protocol) {
    case MU_CHECK_HTTP:
        return c->is_inside ? "MESOS_HTTP" : "HTTP";
    case MU_CHECK_HTTPS:
        return c->is_inside ? "MESOS_HTTPS" : "HTTPS";
    case MU_CHECK_TCP:
        return c->is_inside ? "MESOS_TCP" : "TCP";
    case MU_CHECK_COMMAND:
        return "COMMAND";
    }
    MU_NEVER("check of an unknown protocol");
}

/* Marathon's API has these times in whole seconds. */
static void seconds_write(struct mu_jw *w, const char *key, uint64_t ms)
{
    mu_jw_kv_int(w, key, (int64_t)(ms / 1000));
}

static void text_write(struct mu_jw *w, const char *key, const char *text)
{
    if (text != NULL) {
        mu_jw_kv_string(w, key, text);
    }
}

static void port_write(struct mu_jw *w, const struct mu_check *c)
{
    if (c->protocol == MU_CHECK_COMMAND) {
        return;
    }
    if (c->has_port) {
        mu_jw_kv_int(w, "port", c->port);
    } else {
        mu_jw_kv_int(w, "portIndex", c->port_index);
    }
}

void mu_health_check_write(struct mu_jw *w, const struct mu_check *c)
{
    bool is_http = c->protocol == MU_CHECK_HTTP || c->protocol == MU_CHECK_HTTPS;
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "protocol", app_check_protocol_name(c));
    text_write(w, "path", c->path);
    port_write(w, c);
    if (c->command != NULL) {
        mu_jw_key(w, "command");
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "value", c->command);
        mu_jw_object_end(w);
    }
    seconds_write(w, "gracePeriodSeconds", c->grace_ms);
    seconds_write(w, "intervalSeconds", c->interval_ms);
    seconds_write(w, "timeoutSeconds", c->timeout_ms);
    seconds_write(w, "delaySeconds", c->delay_ms);
    mu_jw_kv_int(w, "maxConsecutiveFailures", c->max_failures);
    mu_jw_kv_string(w, "ipProtocol", c->is_ipv6 ? "IPv6" : "IPv4");
    /* Marathon has this member only for the checks that it runs itself, and not for the
     * checks that Mesos runs. */
    if (is_http && !c->is_inside) {
        mu_jw_kv_bool(w, "ignoreHttp1xx", c->ignore_1xx);
    }
    mu_jw_object_end(w);
}

static void readiness_write(struct mu_jw *w, const struct mu_check *c)
{
    mu_jw_object_begin(w);
    text_write(w, "name", c->name);
    mu_jw_kv_string(w, "protocol", app_check_protocol_name(c));
    text_write(w, "path", c->path);
    text_write(w, "portName", c->port_name);
    seconds_write(w, "intervalSeconds", c->interval_ms);
    seconds_write(w, "timeoutSeconds", c->timeout_ms);
    mu_jw_key(w, "httpStatusCodesForReady");
    mu_jw_array_begin(w);
    for (size_t i = 0; i < c->status_count; i++) {
        mu_jw_int(w, c->statuses[i]);
    }
    mu_jw_array_end(w);
    mu_jw_kv_bool(w, "preserveLastResponse", c->keep_response);
    mu_jw_object_end(w);
}

/* Write a general check of Mesos. The kind of the check is shown by the member that is
 * present: exec, tcp or http. */
static void general_write(struct mu_jw *w, const struct mu_check *c)
{
    mu_jw_object_begin(w);
    if (c->protocol == MU_CHECK_COMMAND) {
        mu_jw_key(w, "exec");
        mu_jw_object_begin(w);
        mu_jw_key(w, "command");
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "shell", c->command);
        mu_jw_object_end(w);
        mu_jw_object_end(w);
    } else {
        mu_jw_key(w, c->protocol == MU_CHECK_TCP ? "tcp" : "http");
        mu_jw_object_begin(w);
        port_write(w, c);
        text_write(w, "path", c->path);
        if (c->protocol != MU_CHECK_TCP) {
            mu_jw_kv_string(w, "scheme",
                            c->protocol == MU_CHECK_HTTPS ? "HTTPS" : "HTTP");
        }
        mu_jw_object_end(w);
    }
    seconds_write(w, "intervalSeconds", c->interval_ms);
    seconds_write(w, "timeoutSeconds", c->timeout_ms);
    seconds_write(w, "delaySeconds", c->delay_ms);
    mu_jw_object_end(w);
}

static void list_write(struct mu_jw *w,
                       const char *key,
                       const struct mu_app *a,
                       uint32_t purpose,
                       void (*write)(struct mu_jw *w, const struct mu_check *c))
{
    bool is_open = false;
    for (size_t i = 0; i < a->checks.count; i++) {
        if (a->checks.v[i].purpose != purpose) {
            continue;
        }
        /* Leave out an empty list. Then most apps need no `extra` in their record. */
        if (!is_open) {
            mu_jw_key(w, key);
            mu_jw_array_begin(w);
            is_open = true;
        }
        write(w, &a->checks.v[i]);
    }
    if (is_open) {
        mu_jw_array_end(w);
    }
}

static void secrets_write(struct mu_jw *w, const struct mu_app *a)
{
    if (a->secrets.count == 0) {
        return;
    }
    mu_jw_key(w, "secrets");
    mu_jw_object_begin(w);
    for (size_t i = 0; i < a->secrets.count; i++) {
        mu_jw_key(w, a->secrets.v[i].key);
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "source", a->secrets.v[i].value);
        mu_jw_object_end(w);
    }
    mu_jw_object_end(w);
}

static void limit_write(struct mu_jw *w, const char *key, int64_t milli)
{
    if (milli == MU_UNLIMITED) {
        mu_jw_kv_string(w, key, "unlimited");
    } else if (milli != 0) {
        mu_jw_kv_milli(w, key, milli);
    }
}

void mu_app_write_parts(struct mu_jw *w, const struct mu_app *a)
{
    list_write(w, "healthChecks", a, MU_CHECK_HEALTH, mu_health_check_write);
    list_write(w, "readinessChecks", a, MU_CHECK_READINESS, readiness_write);
    for (size_t i = 0; i < a->checks.count; i++) {
        if (a->checks.v[i].purpose == MU_CHECK_GENERAL) {
            mu_jw_key(w, "check");
            general_write(w, &a->checks.v[i]);
        }
    }
    secrets_write(w, a);
    if (a->limits.cpus_milli != 0 || a->limits.mem_milli != 0) {
        mu_jw_key(w, "resourceLimits");
        mu_jw_object_begin(w);
        limit_write(w, "cpus", a->limits.cpus_milli);
        limit_write(w, "mem", a->limits.mem_milli);
        mu_jw_object_end(w);
    }
}
