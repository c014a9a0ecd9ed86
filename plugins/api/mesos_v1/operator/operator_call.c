/* See operator_call.h. */
#include "operator/operator_call.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include <muster/json_writer.h>
#include <muster/notices.h>

#include "base/alloc.h"
#include "base/check.h"
#include "mesos/fields.h"
#include "mesos/http/request.h"
#include "mesos/json_write.h"
#include "mesos/wire.h"

#define ANSWER_MAX ((size_t)1024 * 1024 * 1024)

void operator_call_free(struct operator_call *c)
{
    mu_list_remove(&c->node);
    c->host->timer_cancel(c->host, c->later);
    mesos_message_destroy(c->message);
    free(c->principal);
    free(c->body);
    free(c);
}

/* ---- the answer to a plugin ---- */

static void deliver(struct operator_call *c)
{
    const struct mu_operator_answer answer = {.struct_size = sizeof(answer),
                                              .status = c->status,
                                              .body = c->body,
                                              .len = c->len};
    mu_operator_cb cb = c->cb;
    c->cb = NULL;
    cb(c->arg, &answer);
}

static void on_later(void *arg)
{
    struct operator_call *c = arg;
    c->later = NULL;
    deliver(c);
    operator_call_free(c);
}

void operator_call_give_up(struct operator_call *c)
{
    if (c->cb == NULL) {
        return;
    }
    bool has_answer = c->later != NULL;
    if (!has_answer) {
        static const char text[] = "This process is stopping";
        c->status = 503;
        c->body = mu_xstrdup(text);
        c->len = strlen(text);
    }
    deliver(c);
    /* If the answer was not ready, do not free the call. The function that works on the
     * call still has to end the call. */
    if (has_answer) {
        operator_call_free(c);
    }
}

/* ---- answers ---- */

static void finish(struct operator_call *c,
                   int status,
                   const char *content_type,
                   const char *body,
                   size_t len)
{
    c->cancel = NULL; /* the work is done, but a plugin gets its answer later */
    if (c->exchange != NULL) {
        const struct mu_http_header headers[] = {{"Content-Type", content_type}};
        c->host->http_reply(c->exchange, status, headers, content_type != NULL ? 1 : 0,
                            body, len);
        operator_call_free(c);
    } else if (c->cb != NULL) {
        c->status = status;
        c->body = mu_xmemdup(body != NULL ? body : "", len + 1);
        c->len = len;
        c->later = c->host->timer_start(c->host, 0, on_later, c);
    } else {
        operator_call_free(c);
    }
}

/* The message or the string in a member of m. NULL: there is none. */
static void *member_named(ProtobufCMessage *m, const char *name)
{
    for (unsigned i = 0; m != NULL && i < m->descriptor->n_fields; i++) {
        if (strcasecmp(m->descriptor->fields[i].name, name) == 0) {
            return *(void **)mesos_field_at(m, &m->descriptor->fields[i]);
        }
    }
    return NULL;
}

/* What the history says of a call. */
static const char *deed_of(const char *type)
{
    static const char *const deeds[][2] = {
        {"DRAIN_AGENT", "A drain was begun"},
        {"DEACTIVATE_AGENT", "A host was closed to new tasks"},
        {"REACTIVATE_AGENT", "A host was reactivated"},
        {"MARK_AGENT_GONE", "A host was removed"},
        {"UPDATE_MAINTENANCE_SCHEDULE", "The schedule of maintenance was set"},
        {"START_MAINTENANCE", "Maintenance was begun"},
        {"STOP_MAINTENANCE", "Maintenance was ended"},
        {"RESERVE_RESOURCES", "Resources were reserved"},
        {"UNRESERVE_RESOURCES", "A reservation was ended"},
        {"CREATE_VOLUMES", "Volumes were created"},
        {"DESTROY_VOLUMES", "Volumes were destroyed"},
        {"GROW_VOLUME", "A volume was made larger"},
        {"SHRINK_VOLUME", "A volume was made smaller"},
        {"SET_QUOTA", "A quota was set"},
        {"UPDATE_QUOTA", "Quotas were changed"},
        {"REMOVE_QUOTA", "A quota was removed"},
        {"UPDATE_WEIGHTS", "The weights of roles were changed"},
        {"TEARDOWN", "A framework was ended"},
        {"SET_LOGGING_LEVEL", "The level of the log was set"},
    };
    for (size_t i = 0; i < sizeof(deeds) / sizeof(deeds[0]); i++) {
        if (strcmp(deeds[i][0], type) == 0) {
            return deeds[i][1];
        }
    }
    return "The cluster was changed";
}

void operator_call_done(struct operator_call *c, int status)
{
    /* On a master, the calls without a result are those that change something. */
    if (c->role == MU_ROLE_MASTER) {
        void *agent = member_named(member_named(c->message, c->type), "agent_id");
        mu_auto_free char *text = mu_xasprintf("%s (%s).", deed_of(c->type), c->type);
        const struct mu_notice n = {sizeof(n), "change", text, .principal = c->principal,
                                    .agent_id = member_named(agent, "value")};
        mu_notice_tell(c->host, &n);
    }
    finish(c, status, NULL, NULL, 0);
}

void operator_call_refuse(struct operator_call *c, int status, const char *text)
{
    finish(c, status, "text/plain; charset=utf-8", text, strlen(text));
}

/* Set the type of the response, and the member that belongs to that type. */
static void fill(ProtobufCMessage *response, const char *type, ProtobufCMessage *part)
{
    const ProtobufCMessageDescriptor *d = response->descriptor;
    const ProtobufCFieldDescriptor *f =
        protobuf_c_message_descriptor_get_field_by_name(d, "type");
    const ProtobufCEnumValue *value =
        protobuf_c_enum_descriptor_get_value_by_name(f->descriptor, type);
    MU_ASSERT(value != NULL); /* the type of call must have a response */
    memcpy(mesos_field_at(response, f), &value->value, sizeof(value->value));
    *mesos_field_mark(response, f) = 1;
    char name[64] = "";
    for (size_t i = 0; type[i] != '\0' && i + 1 < sizeof(name); i++) {
        name[i] = (char)tolower((unsigned char)type[i]);
    }
    f = protobuf_c_message_descriptor_get_field_by_name(d, name);
    MU_ASSERT(part == NULL || part->descriptor == f->descriptor);
    memcpy(mesos_field_at(response, f), &part, sizeof(part));
}

void operator_call_answer(struct operator_call *c, void *part)
{
    ProtobufCMessage *response = mesos_message_create(c->response);
    fill(response, c->type, part);
    MU_AUTO_BUF(body, ANSWER_MAX);
    if (c->wants_protobuf) {
        (void)mesos_wire_write(&body, response);
    } else {
        struct mu_jw w;
        mu_jw_init(&w, &body);
        mesos_json_write(&w, response);
    }
    mesos_message_destroy(response);
    operator_call_reply(c, &body);
}

void operator_call_reply(struct operator_call *c, const struct mu_buf *body)
{
    if (mu_buf_ok(body)) {
        finish(c, 200, c->wants_protobuf ? MESOS_PROTOBUF_TYPE : MESOS_JSON_TYPE,
               mu_buf_str(body), body->len);
    } else {
        operator_call_refuse(c, 500, "The answer is too large");
    }
}

struct mu_http_exchange *operator_call_take(struct operator_call *c)
{
    struct mu_http_exchange *x = c->exchange;
    if (x == NULL) {
        operator_call_refuse(c, 400, "The answer to this call is a stream");
    } else {
        operator_call_free(c);
    }
    return x;
}

bool operator_call_may(struct operator_call *c, enum mu_action action, const char *object)
{
    bool may = c->host->may(c->host, c->principal, action, object);
    if (!may) {
        operator_call_refuse(c, 403, "Not authorized");
    }
    return may;
}
