/* Endpoints about the master itself: info, leader, ping, configuration. */
#include "endpoints/info.h"

#include <stdio.h>
#include <string.h>

#include <muster/json_writer.h>
#include <muster/resources.h>
#include <muster/time.h>

#include "definitions/json/members.h"
#include "events/callbacks.h"
#include "kit/json_members.h"
#include "marathon.h"
#include "requests/answer.h"
#include "requests/calls.h"
#include "requests/leader.h"
#include "requests/pages.h"
#include "views/prometheus.h"

/* The version of Marathon whose API this plugin implements. /v2/info reports it as
 * `version`, because clients choose their behaviour by that member. Muster's own version
 * is in `buildref`. */
#define DIALECT_VERSION "1.11.0"

enum { BODY_MAX = 4 * 1024 * 1024 };

static void on_flag(void *arg, const void *row)
{
    const struct mu_flag_row *f = row;
    mu_pairs_add(arg, f->name, f->value);
}

/* Return false if the user may not see the flags. */
static bool read_flags(const struct plug_viewer *v, struct mu_pairs *out)
{
    *out = (struct mu_pairs){0};
    return plug_view(v, MU_Q_FLAGS, NULL, on_flag, out) != MU_E_UNSUPPORTED;
}

/* ---- /v2/info ---- */

enum kind { NUMBER, TEXT, BOOL, LIST };

struct key {
    const char *name;
    enum kind kind;
    const char *fallback; /* NULL: write null */
};

/* These lists must not grow, because strict clients fail on unknown keys. If Muster has a
 * flag with the same name as a key, the key shows the flag's value. */
static const struct key marathon_keys[] = {
    {"access_control_allow_origin", TEXT, NULL},
    {"checkpoint", BOOL, "true"},
    {"decline_offer_duration", NUMBER, "120000"},
    {"default_network_name", TEXT, NULL},
    {"env_vars_prefix", TEXT, NULL},
    {"executor", TEXT, "//cmd"},
    {"failover_timeout", NUMBER, "604800"},
    {"features", LIST, NULL},
    {"framework_name", TEXT, "marathon"},
    {"ha", BOOL, "true"},
    {"hostname", TEXT, ""},
    {"launch_token", NUMBER, "100"},
    {"launch_token_refresh_interval", NUMBER, "30000"},
    {"leader_proxy_connection_timeout_ms", NUMBER, "5000"},
    {"leader_proxy_read_timeout_ms", NUMBER, "10000"},
    {"local_port_max", NUMBER, "20000"},
    {"local_port_min", NUMBER, "10000"},
    {"maintenance_mode", BOOL, "false"},
    {"master", TEXT, ""},
    {"max_instances_per_offer", NUMBER, "100"},
    {"mesos_bridge_name", TEXT, "mesos-bridge"},
    {"mesos_heartbeat_failure_threshold", NUMBER, "5"},
    {"mesos_heartbeat_interval", NUMBER, "15000"},
    {"mesos_leader_ui_url", TEXT, NULL},
    {"mesos_role", TEXT, NULL},
    {"mesos_user", TEXT, NULL},
    {"min_revive_offers_interval", NUMBER, "500"},
    {"new_group_enforce_role", TEXT, "off"},
    {"offer_matching_timeout", NUMBER, "3000"},
    {"on_elected_prepare_timeout", NUMBER, "180000"},
    {"reconciliation_initial_delay", NUMBER, "15000"},
    {"reconciliation_interval", NUMBER, "600000"},
    {"scale_apps_initial_delay", NUMBER, "15000"},
    {"scale_apps_interval", NUMBER, "300000"},
    {"store_cache", BOOL, "true"},
    {"task_launch_confirm_timeout", NUMBER, "300000"},
    {"task_launch_timeout", NUMBER, "300000"},
    {"task_lost_expunge_initial_delay", NUMBER, "300000"},
    {"task_lost_expunge_interval", NUMBER, "30000"},
    {"task_reservation_timeout", NUMBER, "20000"},
    {"webui_url", TEXT, NULL},
    {NULL, TEXT, NULL},
};

static const struct key zookeeper_keys[] = {
    {"zk", TEXT, ""},
    {"zk_compression", BOOL, "false"},
    {"zk_compression_threshold", NUMBER, "65536"},
    {"zk_connection_timeout", NUMBER, "10000"},
    {"zk_max_node_size", NUMBER, "1024000"},
    {"zk_max_versions", NUMBER, "50"},
    {"zk_session_timeout", NUMBER, "10000"},
    {"zk_timeout", NUMBER, "10000"},
    {NULL, TEXT, NULL},
};

/* Users who may not see the flags get empty objects. The objects are not left out,
 * because old clients access them without checking that they exist. */
static const struct key no_keys[] = {{NULL, TEXT, NULL}};

/* Write a string. In a URL such as "zk://user:password@host/path", the user and the
 * password are masked. */
static void write_text(struct mu_jw *w, const char *text)
{
    const char *scheme = text == NULL ? NULL : strstr(text, "://");
    const char *at = scheme == NULL ? NULL : strchr(scheme, '@');
    if (at == NULL) {
        mu_jw_string(w, text);
        return;
    }
    struct mu_buf safe;
    mu_buf_init(&safe, 64 * 1024);
    (void)mu_buf_append(&safe, text, (size_t)(scheme + 3 - text));
    (void)mu_buf_puts(&safe, "xxxxxxxx:xxxxxxxx");
    (void)mu_buf_puts(&safe, at);
    mu_jw_string(w, mu_buf_str(&safe));
    mu_buf_release(&safe);
}

/* Write the value of a flag as a number. A duration such as "10secs" is written in
 * milliseconds. */
static void write_number(struct mu_jw *w, const char *text, const char *fallback)
{
    int64_t milli;
    uint64_t ms;
    if (mu_milli_parse(text, &milli, NULL) == 0) {
        mu_jw_milli(w, milli);
    } else if (mu_duration_parse(text, &ms, NULL) == 0) {
        mu_jw_uint(w, ms);
    } else {
        /* The flag's value is neither a number nor a duration. Clients expect a number
         * here, so show Marathon's default. */
        mu_jw_raw(w, fallback, strlen(fallback));
    }
}

static void write_keys(struct mu_jw *w,
                       const struct mu_core *core,
                       const struct key *keys,
                       const struct mu_pairs *flags)
{
    mu_jw_object_begin(w);
    for (const struct key *k = keys; k->name != NULL; k++) {
        const char *flag = mu_pairs_get(flags, k->name);
        /* Clients parse some of these values, so an empty flag is shown as Marathon's
         * default. */
        const char *value = flag != NULL && flag[0] != '\0' ? flag : k->fallback;
        mu_jw_key(w, k->name);
        switch (k->kind) {
        case NUMBER:
            write_number(w, value, k->fallback);
            break;
        case BOOL:
            mu_jw_bool(w, flag != NULL ? mu_core_flag(core, k->name).is_on
                                       : strcmp(k->fallback, "true") == 0);
            break;
        case TEXT:
            write_text(w, value);
            break;
        /* Muster has none of the optional features that Marathon lists here. */
        case LIST:
            mu_jw_array_begin(w);
            mu_jw_array_end(w);
            break;
        }
    }
    mu_jw_object_end(w);
}

struct self {
    char framework_id[MU_ID_MAX];
    char version[64];
    uint32_t port;
};

static void on_scheduler(void *arg, const void *row)
{
    const struct mu_scheduler_row *r = row;
    struct self *s = arg;
    (void)snprintf(s->framework_id, sizeof(s->framework_id), "%s",
                   r->framework_id == NULL ? "" : r->framework_id);
}

static void on_process(void *arg, const void *row)
{
    const struct mu_process_row *r = row;
    struct self *s = arg;
    s->port = r->marathon_port != 0 ? r->marathon_port : r->master_port;
    (void)snprintf(s->version, sizeof(s->version), "muster-%s",
                   r->version == NULL ? "" : r->version);
}

/* Old clients read `event_subscriber` to learn whether they can add a callback URL. */
static void write_subscriber(struct mu_jw *w, const struct mu_strings *endpoints)
{
    if (endpoints == NULL) {
        mu_jw_null(w);
        return;
    }
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "type", "http_callback");
    mrt_strings_write(w, "http_endpoints", endpoints);
    mu_jw_object_end(w);
}

/* Return --https_port, or "0" if that port is not open. It is open only with a keystore.
 */
static const char *https_port(const struct mu_pairs *flags)
{
    const char *keystore = mu_pairs_get(flags, "ssl_keystore_path");
    const char *port = mu_pairs_get(flags, "https_port");
    bool is_open = keystore != NULL && keystore[0] != '\0' && port != NULL;
    return is_open ? port : "0";
}

void mrt_info(struct mrt_request *rq)
{
    struct mrt *m = rq->m;
    struct self self = {.framework_id = ""};
    struct mrt_leader leader;
    bool has_leader = mrt_find_leader(m, &leader);
    struct mu_pairs flags;
    struct mu_buf body;
    struct mu_jw w;
    bool sees_flags = read_flags(&rq->viewer, &flags);
    (void)plug_view(&rq->viewer, MU_Q_SCHEDULER, NULL, on_scheduler, &self);
    (void)plug_view(&rq->viewer, MU_Q_PROCESS, NULL, on_process, &self);
    mu_buf_init(&body, BODY_MAX);
    mu_jw_init(&w, &body);
    mu_jw_object_begin(&w);
    mu_jw_kv_string(&w, "name", "marathon");
    mu_jw_kv_string(&w, "version", DIALECT_VERSION);
    mu_jw_kv_string(&w, "buildref", self.version);
    /* mrt_find_leader() above has refreshed m->leads. */
    mu_jw_kv_bool(&w, "elected", m->leads);
    mu_jw_kv_string(&w, "leader", has_leader ? leader.name : NULL);
    mu_jw_kv_string(&w, "frameworkId",
                    self.framework_id[0] == '\0' ? NULL : self.framework_id);
    mu_jw_key(&w, "marathon_config");
    write_keys(&w, rq->viewer.core, sees_flags ? marathon_keys : no_keys, &flags);
    mu_jw_key(&w, "zookeeper_config");
    write_keys(&w, rq->viewer.core, sees_flags ? zookeeper_keys : no_keys, &flags);
    mu_jw_key(&w, "event_subscriber");
    write_subscriber(&w, sees_flags ? mrt_callbacks_endpoints(m) : NULL);
    plug_kv_object(&w, "http_config");
    mu_jw_kv_int(&w, "http_port", self.port);
    mu_jw_key(&w, "https_port");
    write_number(&w, https_port(&flags), "0");
    mu_jw_object_end(&w);
    mu_jw_object_end(&w);
    mrt_answer(m, rq->x, 200, &body);
    mu_buf_release(&body);
    mu_pairs_release(&flags);
}

/* ---- leader, ping ---- */

void mrt_leader_get(struct mrt_request *rq)
{
    struct mrt_leader leader;
    if (!mrt_find_leader(rq->m, &leader)) {
        mrt_answer_message(rq->m, rq->x, 404, "There is no leader");
        return;
    }
    struct mu_buf body;
    struct mu_jw w;
    mu_buf_init(&body, BODY_MAX);
    mu_jw_init(&w, &body);
    mu_jw_object_begin(&w);
    mu_jw_kv_string(&w, "leader", leader.name);
    mu_jw_object_end(&w);
    mrt_answer(rq->m, rq->x, 200, &body);
    mu_buf_release(&body);
}

static void answer_abdicated(struct mrt_call *c, const struct mu_command_result *r)
{
    (void)r;
    mrt_answer_message(c->rq.m, c->rq.x, 200, "Leadership abdicated");
}

void mrt_leader_delete(struct mrt_call *c)
{
    /* Marathon's rule: the leader answers first, and then gives up the leadership. */
    struct mu_command_request cmd = {.type = MU_CMD_ABDICATE};
    mrt_call_submit(c, &cmd, answer_abdicated);
}

void mrt_ping(struct mrt_request *rq)
{
    const char *accept =
        mu_http_header_get(rq->http->headers, rq->http->header_count, "Accept");
    /* Marathon sends plain text, but sends a JSON string to clients that ask for JSON. */
    bool json = accept != NULL && strstr(accept, MRT_JSON) != NULL;
    struct mu_buf body;
    mu_buf_init(&body, 16);
    (void)mu_buf_puts(&body, json ? "\"pong\"" : "pong");
    mrt_answer_with(rq->m, rq->x, 200, json ? MRT_JSON : MRT_TEXT, &body, NULL, 0);
    mu_buf_release(&body);
}

/* ---- the rest ---- */

void mrt_config(struct mrt_request *rq)
{
    struct mu_pairs flags;
    struct mu_buf body;
    struct mu_jw w;
    (void)read_flags(&rq->viewer, &flags);
    mu_buf_init(&body, BODY_MAX);
    mu_jw_init(&w, &body);
    mu_jw_object_begin(&w);
    for (size_t i = 0; i < flags.count; i++) {
        mu_jw_key(&w, flags.v[i].key);
        /* A flag can contain a URL with a password, which write_text() masks. */
        write_text(&w, flags.v[i].value);
    }
    mu_jw_object_end(&w);
    mrt_answer(rq->m, rq->x, 200, &body);
    mu_buf_release(&body);
    mu_pairs_release(&flags);
}

/* Marathon's old web UI begins to poll only after /v2/plugins has answered. */
void mrt_plugins(struct mrt_request *rq)
{
    struct mu_buf body;
    mu_buf_init(&body, 64);
    (void)mu_buf_puts(&body, "{\"plugins\":[]}");
    mrt_answer(rq->m, rq->x, 200, &body);
    mu_buf_release(&body);
}

/* /metrics and /metrics/prometheus: the host's metrics as JSON and as text. */

/* A cluster can have many frameworks, and each has about 60 metrics. */
enum { METRICS_MAX = 256 * 1024 * 1024, METRICS_AT_ONCE = 64 };

/* A metric with ".counter" in its name, such as "marathon.tasks.killed.counter", is a
 * counter. All other metrics are gauges, whose values may also decrease. */
static bool is_counter(const char *name)
{
    return strstr(name, ".counter") != NULL;
}

/* 10,000 jobs have 40,000 metrics. So the values are taken at once, and written in
 * pieces. p->tail holds, for each metric, the bytes of its value, its name and a NUL. */
static void keep_metric(void *arg, const char *name, double value)
{
    struct mrt_pages *p = arg;
    (void)mu_buf_append(&p->tail, &value, sizeof(value));
    (void)mu_buf_append(&p->tail, name, strlen(name) + 1);
}

/* Write some members of `gauges` or `counters`. `key` is the name of their values. */
static int page_metrics(struct mrt_pages *p, const char *key)
{
    bool wants_counters = strcmp(key, "count") == 0;
    if (p->tail_at == 0) {
        mu_jw_init(&p->w, &p->pieces.out);
        mu_jw_object_begin(&p->w);
    }
    for (size_t i = 0; i < METRICS_AT_ONCE && p->tail_at < p->tail.len; i++) {
        double value;
        const char *name = p->tail.data + p->tail_at + sizeof(value);
        memcpy(&value, p->tail.data + p->tail_at, sizeof(value));
        p->tail_at += sizeof(value) + strlen(name) + 1;
        if (is_counter(name) == wants_counters) {
            plug_kv_object(&p->w, name);
            mu_jw_key(&p->w, key);
            mu_jw_double(&p->w, value);
            mu_jw_object_end(&p->w);
        }
    }
    if (p->tail_at < p->tail.len) {
        return 1;
    }
    mu_jw_object_end(&p->w);
    p->tail_at = 0;
    return 0;
}

void mrt_metrics_json(struct mrt_request *rq)
{
    struct mrt_pages *p = mrt_pages_create(rq, MRT_JSON, page_metrics);
    plug_view_metrics(&rq->viewer, keep_metric, p);
    p->entries.overflow = p->tail.overflow; /* then mrt_pages_send() refuses */
    /* Marathon writes its metrics with the library Dropwizard. The library's format has
     * this version number, and always contains these five objects. */
    mrt_pages_add_text(p, "{\"version\":\"4.0.0\",\"gauges\":");
    mrt_pages_add_app(p, "value");
    mrt_pages_add_text(p, ",\"counters\":");
    mrt_pages_add_app(p, "count");
    mrt_pages_add_text(p, ",\"histograms\":{},\"meters\":{},\"timers\":{}}");
    mrt_pages_send(p);
}

void mrt_metrics_prometheus(struct mrt_request *rq)
{
    struct mu_buf body;
    mu_buf_init(&body, METRICS_MAX);
    plug_prom_host(&body, &rq->viewer);
    mrt_answer_with(rq->m, rq->x, 200, PLUG_PROMETHEUS_TYPE, &body, NULL, 0);
    mu_buf_release(&body);
}
