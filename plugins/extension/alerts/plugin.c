/* The extension `alerts` tells people about problems. See README.md. */
#include <muster/kind/extension.h>
#include <muster/notices.h>
#include <muster/problems.h>
#include <muster/store.h>

#include "kit/openapi.h"
#include "routes.h"

#include "extension_alerts_openapi.h" /* NOLINT(include): the build makes it */

#ifndef MU_PLUGIN_VERSION /* in a build outside Muster's tree */
#define MU_PLUGIN_VERSION "1"
#endif

static const struct mu_flag alerts_flags[] = {
    {"interval", MU_FLAG_DURATION, 0, "5secs", NULL,
     "How often the leader looks for problems, if alerts have a receiver."},
    {"pending", MU_FLAG_DURATION, 0, "2mins", NULL,
     "A problem becomes an alert when it has lasted this long."},
    {"outage", MU_FLAG_DURATION, 0, "12secs", NULL,
     "Raise an alert when an app has been down, or has failed all requests, for this "
     "long. If you set --alerts_pending and omit this flag, outage alerts use the delay "
     "of --alerts_pending."},
    {"resolve", MU_FLAG_DURATION, 0, "5mins", NULL,
     "An alert is resolved when its problem has been gone for this long."},
    {"batch", MU_FLAG_DURATION, 0, "30secs", NULL,
     "How long to wait for more alerts to group into one message."},
    {"per_hour", MU_FLAG_INT, 0, "10", NULL,
     "Rate limit per receiver: a burst of this many messages, and then this many per "
     "hour."},
    {"timeout", MU_FLAG_DURATION, 0, "20secs", NULL,
     "Timeout for delivering a message to an alert receiver."},
    {"retry", MU_FLAG_DURATION, 0, "10secs", NULL,
     "The delay before a failed message is retried. The delay doubles after each "
     "failure, at most five times."},
    {"heartbeat", MU_FLAG_DURATION, 0, "1mins", NULL,
     "The interval between messages to heartbeat and alertmanager receivers."},
    {0},
};

static void record(void *arg, const struct al_item *news)
{
    const struct mu_host *h = ((struct alerts *)arg)->host;
    bool fires = news->state == AL_FIRING;
    mu_auto_free char *text =
        mu_xasprintf("%s: %s", fires ? "Alert" : "Resolved", news->text);
    h->log(h, MU_INFO, fires ? "alert fires" : "alert resolved", "key=%s", news->key);
    mu_notice_tell(h,
                   &(struct mu_notice){.struct_size = sizeof(struct mu_notice),
                                       .kind = "alert",
                                       .text = text,
                                       .app_id = news->app[0] != '\0' ? news->app : NULL,
                                       .command = news->command,
                                       .is_urgent = fires});
}

/* The next tick stores the event, so that many notices share a commit. */
static void on_notice(void *instance, const struct mu_notice *n)
{
    struct alerts *a = instance;
    if (a->records.is_loaded && n->is_urgent && strcmp(n->kind, "alert") != 0) {
        mu_auto_free char *key =
            mu_xasprintf("%s%s", n->kind, n->app_id != NULL ? n->app_id : "");
        al_event(al_book_now(a),
                 &(struct mu_finding){key, n->text, n->command, n->app_id, NULL, 0});
    }
}

static void each_problem(void *instance, const struct mu_problem_reader *reader)
{
    const struct alerts *a = instance;
    for (unsigned slot = 0; slot < AL_RECEIVERS_MAX; slot++) {
        if (a->lines[slot].failure != NULL) {
            mu_auto_free char *text = mu_xasprintf(
                "the receiver '%s' %s: %s", a->book.receivers[slot].name,
                a->lines[slot].is_partial ? "does not reach everybody" : "gets no alerts",
                a->lines[slot].failure);
            mu_auto_free char *key =
                mu_xasprintf("receiver/%s", a->book.receivers[slot].name);
            const struct mu_finding f = {
                .key = key, .text = text, .command = "muster alert list"};
            reader->tell(reader->arg, &f, NULL);
        }
    }
    if (a->records.failure.code < 0) {
        mu_auto_free char *text =
            mu_xasprintf("alerts wait for the registry: %s", a->records.failure.text);
        const struct mu_finding f = {.key = "alerts/store", .text = text};
        reader->tell(reader->arg, &f, NULL);
    }
}

static int alerts_create(const struct mu_host *host,
                         const struct mu_flags *values,
                         void **out_instance,
                         struct mu_error *err)
{
    for (const struct mu_flag *f = alerts_flags; f->name != NULL; f++) {
        bool is_time = f->type == MU_FLAG_DURATION;
        uint64_t n = is_time ? mu_flags_duration_ms(values, f->name)
                             : (uint64_t)mu_flags_int(values, f->name);
        if (n < (is_time ? 10 : 1) || n > (is_time ? 24 * 3600 * 1000 : 100000)) {
            return mu_fail(err, MU_E_INVALID, "--alerts_%s must be from %s", f->name,
                           is_time ? "10ms to 1days" : "1 to 100000");
        }
    }
    struct alerts *a = *out_instance = MU_NEW(struct alerts);
    a->host = a->jobs.host = host;
    a->interval_ms = mu_flags_duration_ms(values, "interval");
    a->timeout_ms = mu_flags_duration_ms(values, "timeout");
    a->rules =
        (struct al_rules){.pending_ms = mu_flags_duration_ms(values, "pending"),
                          .resolve_ms = mu_flags_duration_ms(values, "resolve"),
                          .batch_ms = mu_flags_duration_ms(values, "batch"),
                          .retry_ms = mu_flags_duration_ms(values, "retry"),
                          .heartbeat_ms = mu_flags_duration_ms(values, "heartbeat"),
                          .per_hour = (uint64_t)mu_flags_int(values, "per_hour"),
                          .outage_ms = mu_flags_duration_ms(values, "outage"),
                          .record = record,
                          .arg = a};
    if (mu_flags_is_set(values, "pending") && !mu_flags_is_set(values, "outage")) {
        a->rules.outage_ms = a->rules.pending_ms;
    }
    a->book.rules = &a->rules;
    return 0;
}

static void alerts_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    struct alerts *a = instance;
    a->core = core;
    plug_routes_init(&a->routes, a->host, core, roles);
    plug_openapi_add(a->host, "alerts", openapi_part);
    /* A test may take that long. */
    a->routes.to_leader.relays.answer_ms = a->timeout_ms + 30000;
}

static int alerts_start(void *instance, struct mu_error *err)
{
    struct alerts *a = instance;
    const struct mu_host *h = a->host;
    a->findings = h->find_interface(h, MU_FINDINGS_INTERFACE, &a->finder);
    a->release_names = h->find_interface(h, MU_RELEASE_NAMES_INTERFACE, &a->namer);
    const char *cluster = mu_core_flag(a->core, "cluster").text;
    if (cluster != NULL) {
        a->cluster = mu_xstrndup(cluster, 60);
    }
    int rc = al_routes_add(a, err);
    return rc < 0 ? rc : al_open_records(a, err);
}

static void alerts_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct alerts *a = instance;
    plug_routes_stop(&a->routes);
    plug_records_close(&a->records);
    plug_jobs_wait(&a->jobs, stopped_cb, arg);
}

static void alerts_destroy(void *instance)
{
    struct alerts *a = instance;
    free(a->cluster);
    plug_routes_release(&a->routes);
    free(a);
}

static const struct mu_api_ops alerts_ops = {sizeof(alerts_ops), alerts_attach};
static const struct mu_notice_calls notice_calls = {sizeof(notice_calls), on_notice};
static const struct mu_problem_calls problem_calls = {
    .struct_size = sizeof(problem_calls), .each_for = each_problem};
static const struct mu_interface alerts_offers[] = {
    {MU_ALERTS_INTERFACE, &notice_calls}, {MU_PROBLEMS_INTERFACE, &problem_calls}, {0}};
static const struct mu_need alerts_needs[] = {{MU_STORE_INTERFACE, 0}, {0}};

MU_PLUGIN_DEFINE(extension_alerts) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_EXTENSION,
    .name = "alerts",
    .version = MU_PLUGIN_VERSION,
    .summary = "sends alerts to webhooks, chats, mail and Alertmanager, and a heartbeat",
    .flags = alerts_flags,
    .ops = &alerts_ops,
    .create = alerts_create,
    .start = alerts_start,
    .stop = alerts_stop,
    .destroy = alerts_destroy,
    .interfaces = alerts_offers,
    .roles = MU_ROLE_MASTER,
    .needs = alerts_needs,
};
