/* The api plugin `marathon`: Marathon's HTTP API for the app scheduler.
 *
 * The host calls create (reads the flags), attach (hands over the core), start (registers
 * the routes), stop and destroy. The stop function ends all event streams and long
 * answers, and refuses requests that wait. The plugin has stopped when the core has
 * answered all commands that were already submitted. The routes stay registered until the
 * process ends, and answer 503 after stop. */
#include <stdlib.h>
#include <string.h>

#include "events/callbacks.h"
#include "events/streams.h"
#include "fields/codec_fields.h"
#include "interfaces/projects.h"
#include "kit/alloc.h"
#include "kit/openapi.h"
#include "kit/pieces.h"
#include "marathon.h"
#include "requests/answer.h"
#include "requests/calls.h"
#include "requests/permission.h"
#include "requests/standby.h"
#include "routes.h"

#include "api_marathon_openapi.h" /* NOLINT(include): the build makes it */

static const struct mu_flag flags[] = {
    {"access_control_allow_origin", MU_FLAG_LIST, MU_FLAG_GLOBAL_NAME, NULL, "ORIGIN,...",
     "CORS origins that may use the Marathon API from a browser; * for all."},
    {"http_max_concurrent_requests", MU_FLAG_INT, MU_FLAG_GLOBAL_NAME, NULL, "N",
     "Maximum number of concurrent requests to the Marathon API. Further requests get "
     "status 503. Default: no limit."},
    {"event_stream_max_outstanding_messages", MU_FLAG_INT, MU_FLAG_GLOBAL_NAME, "1024",
     "N",
     "Number of events that a client of /v2/events may leave unread. If there are more, "
     "its connection is closed."},
    {"leader_wait", MU_FLAG_DURATION, 0, "5secs", NULL,
     "How long a request waits if there is no leader, or if the leader is still reading "
     "its state. Then it gets status 503. 0secs: do not wait."},
    {"event_subscriber", MU_FLAG_STRING, MU_FLAG_GLOBAL_NAME, NULL, "http_callback",
     "http_callback: the leader posts each event to the URLs of --http_endpoints and of "
     "/v2/eventSubscriptions."},
    {"http_endpoints", MU_FLAG_LIST, MU_FLAG_GLOBAL_NAME, NULL, "URL,...",
     "URLs that get every event, with --event_subscriber=http_callback."},
    {"http_event_request_timeout", MU_FLAG_INT, MU_FLAG_GLOBAL_NAME, "10000", "MS",
     "Timeout for delivering an event to a URL, in milliseconds. After that, the event "
     "is sent again."},
    {"http_event_ca_file", MU_FLAG_STRING, MU_FLAG_GLOBAL_NAME, NULL, "PATH",
     "CA that has signed the certificates of --http_endpoints. Default: the CAs of the "
     "system."},
    {"http_event_cert_file", MU_FLAG_STRING, MU_FLAG_GLOBAL_NAME, NULL, "PATH",
     "Client certificate that the leader presents to --http_endpoints."},
    {"http_event_key_file", MU_FLAG_STRING, MU_FLAG_GLOBAL_NAME, NULL, "PATH",
     "Key of --http_event_cert_file, without a passphrase."},
    {0},
};

static int read_flags(struct mrt *m, const struct mu_flags *values, struct mu_error *err)
{
    const char *const *origins = NULL;
    size_t count = mu_flags_list(values, "access_control_allow_origin", &origins);
    for (size_t i = 0; i < count; i++) {
        mu_strings_add(&m->origins, origins[i]);
    }
    if (mu_flags_is_set(values, "http_max_concurrent_requests")) {
        m->max_requests = mu_flags_int(values, "http_max_concurrent_requests");
        /* A limit of 0 would refuse every request. Without the flag, there is no
         * limit. */
        if (m->max_requests < 1) {
            return mu_fail(err, MU_E_INVALID,
                           "--http_max_concurrent_requests must be 1 or more");
        }
    }
    int64_t outstanding = mu_flags_int(values, "event_stream_max_outstanding_messages");
    if (outstanding < 1 || outstanding > UINT32_MAX) {
        return mu_fail(err, MU_E_INVALID,
                       "--event_stream_max_outstanding_messages must be 1 or more");
    }
    m->max_outstanding = (uint32_t)outstanding;
    m->leader_wait_ms = mu_flags_duration_ms(values, "leader_wait");
    return 0;
}

static int
read_callbacks(struct mrt *m, const struct mu_flags *values, struct mu_error *err)
{
    const char *subscriber = mu_flags_string(values, "event_subscriber");
    const char *const *endpoints = NULL;
    size_t count = mu_flags_list(values, "http_endpoints", &endpoints);
    int64_t timeout_ms = mu_flags_int(values, "http_event_request_timeout");
    const struct mrt_tls_files tls = {
        .ca = mu_flags_string(values, "http_event_ca_file"),
        .cert = mu_flags_string(values, "http_event_cert_file"),
        .key = mu_flags_string(values, "http_event_key_file"),
    };
    bool is_on = subscriber != NULL && subscriber[0] != '\0';
    bool is_https = is_on && count > 0;
    for (size_t i = 0; i < count; i++) {
        is_https = is_https && strncmp(endpoints[i], "https://", 8) == 0;
    }
    if ((tls.cert == NULL) != (tls.key == NULL)) {
        return mu_fail(err, MU_E_INVALID,
                       "give --http_event_cert_file and --http_event_key_file together");
    }
    if ((tls.ca != NULL || tls.cert != NULL) && !is_https) {
        return mu_fail(err, MU_E_INVALID,
                       "--http_event_ca_file and --http_event_cert_file need "
                       "--event_subscriber=http_callback, and --http_endpoints that all "
                       "begin with https://");
    }
    /* m->callbacks stays NULL, and all functions of callbacks.c then do nothing. */
    if (!is_on) {
        return 0;
    }
    if (strcmp(subscriber, "http_callback") != 0) {
        return mu_fail(err, MU_E_INVALID,
                       "--event_subscriber=%s: the only value is http_callback",
                       subscriber);
    }
    if (timeout_ms < 1) {
        return mu_fail(err, MU_E_INVALID,
                       "--http_event_request_timeout must be 1 or more");
    }
    mrt_callbacks_create(m, endpoints, count, &tls, (uint64_t)timeout_ms);
    return 0;
}

static void marathon_destroy(void *instance)
{
    struct mrt *m = instance;
    if (m == NULL) {
        return;
    }
    mrt_callbacks_destroy(m);
    mrt_routes_release(m);
    mu_strings_release(&m->origins);
    free(m);
}

static int marathon_create(const struct mu_host *host,
                           const struct mu_flags *values,
                           void **out_instance,
                           struct mu_error *err)
{
    struct mrt *m = PLUG_NEW(struct mrt);
    m->host = host;
    m->unfinished.host = host;
    int rc = read_flags(m, values, err);
    rc = rc < 0 ? rc : read_callbacks(m, values, err);
    if (rc < 0) {
        /* This also frees the flag values that were already read. */
        marathon_destroy(m);
        return rc;
    }
    *out_instance = m;
    return 0;
}

static void marathon_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    struct mrt *m = instance;
    plug_openapi_add(m->host, "marathon", openapi_part);
    m->roles = roles;
    m->core = core;
}

static int marathon_start(void *instance, struct mu_error *err)
{
    struct mrt *m = instance;
    int rc = mrt_fields_check(m->host, err);
    if (rc < 0) {
        return rc;
    }
    mrt_callbacks_start(m);
    /* The host answers some errors itself, such as a body that is too long. Clients of
     * Marathon expect a JSON body in these answers, too. */
    m->host->http_error_body(m->host, "marathon", mrt_error_body);
    return mrt_routes_register(instance, err);
}

static void marathon_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct mrt *m = instance;
    /* Set this first. The functions below end requests, and clients may send new ones at
     * once. */
    m->stopping = true;
    mrt_callbacks_stop(m);
    mrt_events_stop(m);
    plug_pieces_stop(&m->long_answers);
    mrt_calls_stop(m);
    mrt_standby_stop(m);
    plug_jobs_wait(&m->unfinished, stopped_cb, arg);
}

static const struct mu_api_ops ops = {
    .struct_size = sizeof(ops),
    .attach = marathon_attach,
};
static const struct plug_app_rights_calls rights_calls = {sizeof(rights_calls),
                                                          mrt_refusal};
static const struct mu_interface marathon_offers[] = {
    {PLUG_APP_RIGHTS_INTERFACE, &rights_calls}, {0}};
static const struct mu_need marathon_needs[] = {
    {MU_APP_SCHEDULER_INTERFACE, MU_ROLE_MASTER | MU_ROLE_SCHEDULER}, {0}};

MU_PLUGIN_DEFINE(api_marathon) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_API,
    .name = "marathon",
    .version = MU_PLUGIN_VERSION,
    .summary = "Marathon's HTTP API in front of the app scheduler",
    .flags = flags,
    .ops = &ops,
    .create = marathon_create,
    .start = marathon_start,
    .stop = marathon_stop,
    .destroy = marathon_destroy,
    .interfaces = marathon_offers,
    .needs = marathon_needs,
};
