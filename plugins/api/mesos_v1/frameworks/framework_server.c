/* See framework_server.h. A link ends when the master calls framework_server_close(), or
 * when the scheduler disconnects (on_gone). */
#include "frameworks/framework_server.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <muster/locked/api.h>

#include "base/alloc.h"
#include "base/host_calls.h"
#include "base/map.h"
#include "frameworks/event_stream.h"
#include "mesos/fields.h"
#include "mesos/scheduler/call.h"
#include "mesos/scheduler/event.h"

#define TYPE(name) MESOS__V1__SCHEDULER__CALL__TYPE__##name

struct framework_link {
    struct framework_server *server;
    struct event_stream *stream;
    uint64_t number;
    struct mu_uuid id;     /* the value of Mesos-Stream-Id */
    uint32_t capabilities; /* of the framework: they decide the form of events */
    uint64_t warned_types; /* a bit for each type of call that has had a warning */
};

struct framework_server {
    const struct mu_host *host;
    const struct mu_master *master;
    struct mu_map by_number; /* struct framework_link */
};

/* A link number as a string, because the keys of a mu_map are strings. */
struct key {
    char s[24];
};

static struct key key_of(uint64_t number)
{
    struct key k;
    (void)snprintf(k.s, sizeof(k.s), "%" PRIu64, number);
    return k;
}

static struct framework_link *find_link(const struct framework_server *s, uint64_t number)
{
    return mu_map_get(&s->by_number, key_of(number).s);
}

static void free_link(struct framework_link *l)
{
    (void)mu_map_remove(&l->server->by_number, key_of(l->number).s);
    free(l);
}

static void on_gone(void *arg)
{
    struct framework_link *l = arg;
    struct framework_server *s = l->server;
    uint64_t number = l->number;
    free_link(l);
    s->master->closed(s->master, number);
}

/* ---- answers ---- */

/* ---- calls ---- */

static void subscribe(struct framework_server *s,
                      struct mu_http_exchange *x,
                      const struct framework_request *r,
                      const struct mu_msg *msg)
{
    struct framework_link *l = MU_NEW(struct framework_link);
    l->server = s;
    l->number = s->master->new_link(s->master);
    l->capabilities = msg->framework->capabilities;
    mu_uuid_make(s->host->random(s->host), s->host->random(s->host), &l->id);
    (void)mu_map_put(&s->by_number, key_of(l->number).s, l);
    uint64_t number = l->number; /* the message can close the link and free l */
    l->stream = event_stream_open(s->host, x, l->id.s, r->wants_protobuf, on_gone, l);
    s->master->message(s->master, number, msg);
}

/* Find the link of the framework that sends this call. NULL: the call was refused. */
static struct framework_link *find_sender(const struct framework_server *s,
                                          struct mu_http_exchange *x,
                                          const struct mu_http_request *request,
                                          const struct framework_request *r)
{
    const char *id = r->call->framework_id->value;
    uint64_t link = 0;
    const char *principal = NULL;
    if (!s->master->find_framework(s->master->state, id, &link, &principal)) {
        host_reply_text(s->host, x, 400, "Framework cannot be found");
        return NULL;
    }
    if (request->principal != NULL && principal != NULL &&
        strcmp(request->principal, principal) != 0) {
        host_reply_text(s->host, x, 400,
                        "The authenticated principal is not that of the framework");
        return NULL;
    }
    if (link == 0) {
        host_reply_text(s->host, x, 403, "Framework is not subscribed");
        return NULL;
    }
    struct framework_link *l = find_link(s, link);
    if (l == NULL) {
        host_reply_text(s->host, x, 403, "Framework is not connected via HTTP");
        return NULL;
    }
    if (r->stream == NULL) {
        host_reply_text(
            s->host, x, 400,
            "All non-subscribe calls should include the 'Mesos-Stream-Id' header");
        return NULL;
    }
    if (strcmp(r->stream, l->id.s) != 0) {
        mu_auto_free char *text =
            mu_xasprintf("The stream ID '%.128s' included in this request didn't match "
                         "the stream ID currently associated with framework ID %s",
                         r->stream, id);
        host_reply_text(s->host, x, 400, text);
        return NULL;
    }
    return l;
}

/* Answer an UPDATE_FRAMEWORK. Other calls get 202 before the master handles them, but the
 * answer to this call says whether the master accepts the new FrameworkInfo. */
static bool
update(struct framework_server *s, struct mu_http_exchange *x, const struct mu_msg *msg)
{
    struct mu_error err;
    int status = s->master->check_update(s->master->state, msg, &err);
    if (status < 0) {
        host_reply_text(s->host, x, status == -EACCES ? 403 : 400, err.text);
        return false;
    }
    s->host->http_reply(x, 200, NULL, 0, NULL, 0);
    return true;
}

static void pass_on(struct framework_server *s,
                    struct mu_http_exchange *x,
                    struct framework_link *l,
                    const struct mu_msg *msg)
{
    uint64_t number = l->number; /* the message can close the link and free l */
    if (msg->type == MU_MSG_UPDATE_FRAMEWORK) {
        if (!update(s, x, msg)) {
            return;
        }
        l->capabilities = msg->framework->capabilities;
    } else {
        s->host->http_reply(x, 202, NULL, 0, NULL, 0);
    }
    if (msg->type != MU_MSG_NONE) {
        s->master->message(s->master, number, msg);
    }
}

/* A scheduler repeats its calls, so log only one warning for each type of call. l is NULL
 * for SUBSCRIBE. */
static void log_warnings(const struct framework_server *s,
                         struct framework_link *l,
                         const Mesos__V1__Scheduler__Call *call,
                         const char *peer)
{
    uint64_t bit = UINT64_C(1) << ((unsigned)call->type % 64);
    if (l != NULL && (l->warned_types & bit) != 0) {
        return;
    }
    mu_auto_free char *why = scheduler_call_warnings(call);
    if (why == NULL) {
        return;
    }
    if (l != NULL) {
        l->warned_types |= bit;
    }
    s->host->log(s->host, MU_WARN, "member of a scheduler's call does not take effect",
                 "framework=%.100s from=%s why=%s",
                 call->framework_id != NULL ? call->framework_id->value : "-", peer, why);
}

static void
on_call(void *arg, struct mu_http_exchange *x, const struct mu_http_request *request)
{
    struct framework_server *s = arg;
    struct framework_request r;
    struct mesos_refusal refusal;
    if (!s->master->gate(s->master, x, request)) {
        return;
    }
    if (!framework_request_read(request, &r, &refusal)) {
        host_reply_text(s->host, x, refusal.status, refusal.text.text);
        return;
    }
    bool is_first = r.call->type == TYPE(SUBSCRIBE);
    struct framework_link *l = is_first ? NULL : find_sender(s, x, request, &r);
    if (l != NULL && r.call->type == TYPE(UNKNOWN)) {
        host_reply_text(s->host, x, 501, "Received a call of the type UNKNOWN");
    } else if (l != NULL || is_first) {
        struct mu_msg msg;
        scheduler_call_read(r.call, request->principal, &msg);
        log_warnings(s, l, r.call, request->peer);
        if (is_first) {
            msg.task_user = s->master->core->task_user(x);
            subscribe(s, x, &r, &msg);
        } else {
            pass_on(s, x, l, &msg);
        }
        mu_msg_release(&msg);
    }
    framework_request_release(&r);
}

static void on_other_method(void *arg,
                            struct mu_http_exchange *x,
                            const struct mu_http_request *request)
{
    struct framework_server *s = arg;
    static const struct mu_http_header headers[] = {
        {"Allow", "POST"}, {"Content-Type", "text/plain; charset=utf-8"}};
    if (s->master->gate(s->master, x, request)) {
        mu_auto_free char *text = mu_xasprintf(
            "405 Method Not Allowed. Expecting one of { 'POST' }, but received '%s'.",
            request->method);
        s->host->http_reply(x, 405, headers, 2, text, strlen(text));
    }
}

/* ---- for the master ---- */

struct framework_server *framework_server_create(const struct mu_master *master)
{
    const struct mu_host *host = master->core->host;
    struct framework_server *s = MU_NEW(struct framework_server);
    *s = (struct framework_server){.host = host, .master = master};
    mu_map_init(&s->by_number, host->random(host));
    return s;
}

int framework_server_start(struct framework_server *s, struct mu_error *err)
{
    /* Mesos serves both paths. Its standby masters redirect to the second path. */
    static const char *const paths[] = {"/api/v1/scheduler", "/master/api/v1/scheduler"};
    static const char *const methods[] = {"POST", "GET", "PUT", "DELETE"};
    int status = 0;
    for (size_t i = 0; i < MU_COUNT_OF(paths) * MU_COUNT_OF(methods) && status == 0;
         i++) {
        const struct mu_http_route route = {
            .struct_size = sizeof(route),
            .action = MU_ACTION_REGISTER_FRAMEWORKS,
            .listener = "master",
            .method = methods[i / MU_COUNT_OF(paths)],
            .pattern = paths[i % MU_COUNT_OF(paths)],
            .handler = i < MU_COUNT_OF(paths) ? on_call : on_other_method,
            .arg = s,
            .is_mesos_endpoint = true,
        };
        status = s->host->http_serve(s->host, &route, err);
    }
    return status;
}

static void on_event(void *arg, const Mesos__V1__Scheduler__Event *event)
{
    event_stream_send(arg, &event->base);
}

bool framework_server_send(struct framework_server *s,
                           uint64_t link,
                           const struct mu_msg *msg)
{
    const struct framework_link *l = find_link(s, link);
    if (l != NULL) {
        const struct scheduler_recipient recipient = {s->master->self, l->capabilities};
        scheduler_events_each(msg, &recipient, on_event, l->stream);
    }
    return l != NULL;
}

void framework_server_close(struct framework_server *s, uint64_t link)
{
    struct framework_link *l = find_link(s, link);
    if (l != NULL) {
        event_stream_end(l->stream);
        free_link(l);
    }
}

void framework_server_close_all(struct framework_server *s)
{
    mu_map_foreach_safe (e, &s->by_number) {
        struct framework_link *l = e->value;
        event_stream_end(l->stream);
        free_link(l);
    }
}

void framework_server_destroy(struct framework_server *s)
{
    if (s != NULL) {
        framework_server_close_all(s);
        mu_map_release(&s->by_number);
        free(s);
    }
}

/* ---- requests ---- */

static bool check_subscribe(const struct mu_http_request *request,
                            struct framework_request *out,
                            struct mesos_refusal *out_refusal)
{
    if (!mesos_http_accept_read(request, &out->wants_protobuf, out_refusal)) {
        return false;
    }
    if (out->stream != NULL) {
        return mesos_refuse(
            out_refusal, 400,
            "Subscribe calls should not include the 'Mesos-Stream-Id' header");
    }
    return true;
}

bool framework_request_read(const struct mu_http_request *request,
                            struct framework_request *out,
                            struct mesos_refusal *out_refusal)
{
    struct framework_request r = {.stream =
                                      mesos_http_header(request, "Mesos-Stream-Id")};
    ProtobufCMessage *call = NULL;
    bool is_good = mesos_http_call_read(request, &mesos__v1__scheduler__call__descriptor,
                                        &call, out_refusal);
    if (is_good) {
        r.call = (Mesos__V1__Scheduler__Call *)call;
        struct mu_error err;
        int status = scheduler_call_check(r.call, request->principal, &err);
        if (status < 0) {
            out_refusal->status = 400;
            out_refusal->text = err;
            (void)mu_wrap(&out_refusal->text, status,
                          "Failed to validate scheduler::Call");
            is_good = false;
        } else if (r.call->type == TYPE(SUBSCRIBE)) {
            is_good = check_subscribe(request, &r, out_refusal);
        }
    }
    if (!is_good) {
        framework_request_release(&r);
        return false;
    }
    *out = r;
    return true;
}

void framework_request_release(struct framework_request *r)
{
    mesos_message_destroy(r->call != NULL ? &r->call->base : NULL);
    *r = (struct framework_request){0};
}
