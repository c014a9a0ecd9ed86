/* See server.h. */
#include "scheduler/server.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "mesos/fields.h"
#include "scheduler/dial_rules.h"
#include "scheduler/links.h"
#include "scheduler/sign_in.h"
#include "wire/instance.h"
#include "wire/outbox.h"

enum {
    /* A call can wait for the link of its driver. At this interval, the server checks
     * whether the link has begun. */
    EXPECT_MS = 20,
    /* The size limit for messages of unknown senders. Such senders only need SUBSCRIBE,
     * which fits into this limit. Decoding a hostile message can take a hundred times its
     * size in memory. */
    STRANGER_MAX_BYTES = 512 * 1024,
};

struct v0_server {
    const struct mu_master *master;
    const struct mu_sign_in *access;
    bool must_sign_in;
    struct v0_dial_rules rules;
    struct v0_outbox *outbox;
    struct v0_inbox *inbox;
    struct v0_sign_in *sign_in;
    struct v0_links *links;
};

/* True if m uses the address of a driver that has signed in, but may be from another
 * program. */
static bool is_suspect(const struct v0_server *s,
                       const struct v0_message *m,
                       const struct v0_contact *c)
{
    return s->must_sign_in && c->principal != NULL &&
           (strcmp(c->source, m->source) != 0 || v0_inbox_has_rival(s->inbox, m));
}

/* Drivers never repeat a call, so the server delays calls instead of dropping them. A
 * call waits if its driver's link is about to begin, or if the call exceeds the rate
 * limit. */
static uint64_t on_wait(void *arg, const struct v0_message *m)
{
    const struct v0_server *s = arg;
    struct v0_contact c = v0_links_contact(s->links, &m->sender);
    bool is_trusted = !is_suspect(s, m, &c) && (!s->must_sign_in || c.principal != NULL);
    if (is_trusted && c.is_expected) {
        return EXPECT_MS;
    }
    if (!is_trusted || !c.is_linked || s->access->gate == NULL) {
        return 0;
    }
    return s->access->take_rate(s->access->gate, s->must_sign_in ? c.principal : NULL,
                                m->peer);
}

/* The principal of a SUBSCRIBE. A link keeps the principal with which it began. */
static const char *principal_of(const struct v0_server *s,
                                const struct v0_message *m,
                                const struct v0_contact *c)
{
    const char *passed = c->is_linked ? NULL : v0_sign_in_principal(s->sign_in, m);
    return passed != NULL && !s->access->is_revoked(s->access->gate, passed)
               ? passed
               : c->principal;
}

/* `status` is the result of v0_call_read() for this call. */
static int subscribe(struct v0_server *s,
                     const struct v0_message *m,
                     const char *principal,
                     struct v0_call *call,
                     int status,
                     struct mu_error *err)
{
    if (principal == NULL && s->must_sign_in) {
        /* Use only the endpoint, because this text is also logged, and the log must not
         * show the names of drivers (see v0_inbox_drop()). */
        status = mu_fail(err, -EACCES, "Framework at %s is not authenticated",
                         m->sender.endpoint);
    }
    if (status < 0) {
        const struct mu_error refusal = *err;
        int refused = v0_links_refuse(s->links, m, refusal.text, err);
        return refused < 0 ? refused : status;
    }
    status = v0_links_subscribe(s->links, m, principal, call, err);
    if (status == 0) {
        v0_sign_in_use_pass(s->sign_in, m);
    }
    return status;
}

static int take(struct v0_server *s,
                const struct v0_message *m,
                const ProtobufCMessage *body,
                const char *principal,
                struct mu_error *err)
{
    struct v0_call call;
    int status = v0_call_read(body, principal, &call, err);
    mu_auto_free char *why = mu_steal(&call.warnings);
    if (why != NULL && (principal != NULL || !s->must_sign_in)) {
        const struct mu_host *h = s->master->core->host;
        h->log(h, MU_WARN, "member of a scheduler's call does not take effect",
               "from=%s why=%s", m->peer, why);
    }
    /* A link subscribes again with the latest of these two calls. */
    if (call.msg.type == MU_MSG_SUBSCRIBE || call.msg.type == MU_MSG_UPDATE_FRAMEWORK) {
        call.msg.task_user = s->master->core->task_user(m->exchange);
    }
    if (call.msg.type == MU_MSG_SUBSCRIBE) {
        status = subscribe(s, m, principal, &call, status, err);
    } else if (status == 0) {
        status = v0_links_call(s->links, m, &call, err);
    }
    mu_msg_release(&call.msg);
    return status;
}

/* Return the reason to refuse the message without decoding it, or NULL. */
static const char *find_fault(const struct v0_server *s,
                              const struct v0_message *m,
                              const struct v0_contact *c)
{
    if (!s->master->is_open(s->master)) {
        return "this master does not lead, or has not loaded the registry yet: a driver "
               "finds the leader if it is given zk://...";
    }
    if (is_suspect(s, m, c)) {
        return "the driver with this address has signed in on another connection";
    }
    return !c->is_linked && m->body_len > STRANGER_MAX_BYTES
               ? "a driver that is not registered may send at most 512 kB"
               : NULL;
}

static bool on_message(void *arg, const struct v0_message *m)
{
    struct v0_server *s = arg;
    struct v0_contact c = v0_links_contact(s->links, &m->sender);
    const char *fault = find_fault(s, m, &c);
    if (fault != NULL) {
        v0_inbox_drop(s->inbox, m, fault);
        return false;
    }
    ProtobufCMessage *body = v0_inbox_decode(s->inbox, m);
    if (body == NULL) {
        return false;
    }
    struct mu_error err;
    int status = take(s, m, body, principal_of(s, m, &c), &err);
    mesos_message_destroy(body);
    if (status < 0) {
        v0_inbox_drop(s->inbox, m, err.text);
    }
    return status == 0;
}

/* ---- the transport ---- */

static void *create(void *instance, const struct mu_master *master)
{
    const struct v0_instance *plugin = instance;
    const struct mu_locked_core *core = master->core;
    const struct mu_host *host = core->host;
    const struct mu_member *self = master->self;
    const struct mu_flags *f = core->flags;
    struct v0_server *s = MU_NEW(struct v0_server);
    *s = (struct v0_server){.master = master,
                            .access = &core->sign_in,
                            .outbox = v0_outbox_create(plugin->host)};
    s->must_sign_in = mu_flags_bool(f, "authenticate_frameworks");
    s->rules.wants_own_ip = mu_flags_is_set(f, "require_peer_address_ip_match")
                                ? mu_flags_bool(f, "require_peer_address_ip_match")
                                : s->must_sign_in;
    /* With these flags, no scheduler that uses libmesos can sign in. This is not an
     * error, because Mesos also starts with this combination of flags. */
    if (s->must_sign_in && !s->access->has_passwords(s->access->gate)) {
        host->log(host, MU_INFO,
                  "schedulers that use libmesos cannot register: they must sign in, "
                  "and --credentials names no file",
                  NULL);
    }
    s->inbox = v0_inbox_create(&(struct v0_inbox_config){.core = core,
                                                         .listener = "master",
                                                         .name = V0_MASTER_NAME,
                                                         .ip = self->ip,
                                                         .port = self->port,
                                                         .types = v0_call_types,
                                                         .type_count = V0_CALL_TYPE_COUNT,
                                                         .wait_ms = on_wait,
                                                         .message = on_message,
                                                         .arg = s});
    s->sign_in =
        v0_sign_in_create(&(struct v0_sign_in_config){.host = host,
                                                      .core = core,
                                                      .must_sign_in = s->must_sign_in,
                                                      .outbox = s->outbox,
                                                      .rules = &s->rules,
                                                      .self = self});
    s->links = v0_links_create(&(struct v0_links_config){
        .host = host,
        .self = self,
        .must_sign_in = s->must_sign_in,
        .reregister_ms = mu_flags_duration_ms(f, "driver_reregister_timeout"),
        .outbox = s->outbox,
        .rules = &s->rules,
        .master = master});
    return s;
}

/* This also reads the address book with the drivers of the master's previous run. */
static int start(void *arg, struct mu_error *err)
{
    const struct v0_server *s = arg;
    v0_links_start(s->links);
    int status = v0_inbox_start(s->inbox, err);
    return status < 0 ? status : v0_sign_in_start(s->sign_in, err);
}

static bool send_event(void *arg, uint64_t link, struct mu_msg *msg)
{
    return v0_links_send(((struct v0_server *)arg)->links, link, msg);
}

static void close_link(void *arg, uint64_t link)
{
    v0_links_close(((struct v0_server *)arg)->links, link);
}

static void on_changed(void *arg, enum mu_master_change change)
{
    const struct v0_server *s = arg;
    switch (change) {
    case MU_MASTER_ELECTED:
        break;
    case MU_MASTER_OPEN:
        v0_links_resume(s->links);
        break;
    case MU_MASTER_STANDING_BY:
        v0_links_stand_by(s->links);
        break;
    case MU_MASTER_OTHER_LEADS:
        v0_links_forget(s->links);
        break;
    case MU_MASTER_ACCESS:
        v0_links_revoke(s->links);
        break;
    }
}

static void stop(void *arg, mu_cb cb, void *cb_arg)
{
    v0_links_stop(((struct v0_server *)arg)->links, cb, cb_arg);
}

static void destroy(void *arg)
{
    struct v0_server *s = arg;
    v0_links_destroy(s->links);
    v0_sign_in_destroy(s->sign_in);
    v0_inbox_destroy(s->inbox);
    v0_outbox_destroy(s->outbox);
    v0_dial_rules_release(&s->rules);
    free(s);
}

const struct mu_framework_transport v0_server_transport = {
    .create = create,
    .send = send_event,
    .close = close_link,
    .changed = on_changed,
    .destroy = destroy,
    .start = start,
    .stop = stop,
};
