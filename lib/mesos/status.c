/* See status.h. */
#include "mesos/status.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "base/alloc.h"
#include "domain/task.h"
#include "mesos/fields.h"
#include "mesos/ids.h"
#include "mesos/times.h"
#include "mesos/wire.h"
#include "peers/older/words.h"

/* ---- names of reasons ---- */

int mesos_reason_parse(const char *name)
{
    static const char old[] = "REASON_SLAVE_";
    const ProtobufCEnumDescriptor *d = &mesos__v1__task_status__reason__descriptor;
    const ProtobufCEnumValue *v = protobuf_c_enum_descriptor_get_value_by_name(d, name);
    if (v == NULL && strncmp(name, old, strlen(old)) == 0) {
        mu_auto_free char *renamed = mu_xasprintf("REASON_AGENT_%s", name + strlen(old));
        v = protobuf_c_enum_descriptor_get_value_by_name(d, renamed);
    }
    return v == NULL ? -1 : v->value;
}

const char *mesos_reason_name(int reason)
{
    const ProtobufCEnumValue *v = protobuf_c_enum_descriptor_get_value(
        &mesos__v1__task_status__reason__descriptor, reason);
    return v == NULL ? "" : v->name;
}

/* ---- writing ---- */

/* Add the members that c lacks. A custom executor may have set some of them. */
static void complete_container(Mesos__V1__ContainerStatus *c,
                               const struct mu_task_status *s,
                               const struct mu_container_context *context)
{
    if (c->container_id == NULL) {
        c->container_id = mesos_container_id_create(s->container_id.s);
        /* The agent's own updates about a task of a custom executor name the executor's
         * container, even if the task has a nested one. */
        if (context != NULL && !MU_ID_EMPTY(context->parent) &&
            strcmp(context->parent.s, s->container_id.s) != 0) {
            c->container_id->parent = mesos_container_id_create(context->parent.s);
        }
    }
    if (!c->has_executor_pid && context != NULL && context->pid != 0) {
        c->has_executor_pid = 1;
        c->executor_pid = context->pid;
    }
    if (c->n_network_infos == 0 && s->ip[0] != '\0') {
        Mesos__V1__NetworkInfo__IPAddress *ip =
            mesos_message_create(&mesos__v1__network_info__ipaddress__descriptor);
        ip->has_protocol = 1;
        ip->protocol = strchr(s->ip, ':') != NULL
                           ? MESOS__V1__NETWORK_INFO__PROTOCOL__IPv6
                           : MESOS__V1__NETWORK_INFO__PROTOCOL__IPv4;
        ip->ip_address = mu_xstrdup(s->ip);
        Mesos__V1__NetworkInfo *net =
            mesos_message_create(&mesos__v1__network_info__descriptor);
        net->n_ip_addresses = 1;
        net->ip_addresses = mu_xcalloc(1, sizeof(*net->ip_addresses));
        net->ip_addresses[0] = ip;
        c->n_network_infos = 1;
        c->network_infos = mu_xcalloc(1, sizeof(*c->network_infos));
        c->network_infos[0] = net;
    }
}

Mesos__V1__ContainerStatus *
mesos_container_status_create(const struct mu_task_status *s,
                              const struct mu_container_context *context)
{
    Mesos__V1__ContainerStatus *c =
        mesos_message_create(&mesos__v1__container_status__descriptor);
    complete_container(c, s, context);
    return c;
}

/* Return the message of a command's end in Mesos' words. The caller frees the result. */
static char *end_in_mesos_words(const struct mu_task_status *s)
{
    uint16_t status = s->wait_status;
    uint8_t end =
        s->end > MU_END_KNOWN ? s->end : plug_older_plain_end(s->message, &status);
    if (end == MU_END_UNKNOWN) {
        return mu_xstrdup(s->message);
    }
    if (WIFSIGNALED(status)) {
        /* NOLINTNEXTLINE(concurrency-mt-unsafe): each thread has its own buffer */
        const char *name = strsignal(WTERMSIG(status));
        return mu_xasprintf("Command terminated with signal %s", name);
    }
    /* Frameworks take the last word for the exit code. */
    return mu_xasprintf("%s exited with status %d",
                        end == MU_END_OF_COMMAND ? "Command" : "Container",
                        WEXITSTATUS(status));
}

/* As in Mesos, a check that has no result yet has its type and an empty value. */
static Mesos__V1__CheckStatusInfo *create_check(const struct mu_check *check,
                                                const struct mu_check_result *r)
{
    Mesos__V1__CheckStatusInfo *m =
        mesos_message_create(&mesos__v1__check_status_info__descriptor);
    m->has_type = 1;
    /* A check that timed out has no HTTP status and no exit code. */
    bool is_known = r != NULL && r->is_known && (r->is_good || r->status != 0);
    switch ((enum mu_check_protocol)check->protocol) {
    case MU_CHECK_HTTP:
    case MU_CHECK_HTTPS:
        m->type = MESOS__V1__CHECK_INFO__TYPE__HTTP;
        m->http = mesos_message_create(&mesos__v1__check_status_info__http__descriptor);
        m->http->has_status_code = is_known;
        m->http->status_code = is_known ? (uint32_t)r->status : 0;
        break;
    case MU_CHECK_TCP:
        m->type = MESOS__V1__CHECK_INFO__TYPE__TCP;
        m->tcp = mesos_message_create(&mesos__v1__check_status_info__tcp__descriptor);
        m->tcp->has_succeeded = r != NULL && r->is_known;
        m->tcp->succeeded = r != NULL && r->is_good;
        break;
    case MU_CHECK_COMMAND:
        m->type = MESOS__V1__CHECK_INFO__TYPE__COMMAND;
        m->command =
            mesos_message_create(&mesos__v1__check_status_info__command__descriptor);
        m->command->has_exit_code = is_known;
        m->command->exit_code = is_known ? r->status : 0;
        break;
    }
    return m;
}

static void add_check(Mesos__V1__TaskStatus *m, const struct mesos_status_more *more)
{
    for (size_t i = 0; more->checks != NULL && i < more->checks->count; i++) {
        const struct mu_check *check = &more->checks->v[i];
        if (check->purpose == MU_CHECK_GENERAL) {
            bool has_result = more->results != NULL && i < more->results->count;
            m->check_status =
                create_check(check, has_result ? &more->results->v[i] : NULL);
            return; /* in Mesos, a task has at most one such check */
        }
    }
}

/* Return the status that the executor has sent, or an empty one if there is none. */
static Mesos__V1__TaskStatus *create_base(const struct mesos_status_more *more)
{
    ProtobufCMessage *m = NULL;
    struct mu_error err;
    if (more->wire != NULL &&
        mesos_wire_read(more->wire, more->wire_len, &mesos__v1__task_status__descriptor,
                        &m, &err) == 0) {
        return (Mesos__V1__TaskStatus *)m;
    }
    return mesos_message_create(&mesos__v1__task_status__descriptor);
}

Mesos__V1__TaskStatus *mesos_status_create(const struct mu_task_status *s,
                                           const struct mesos_status_more *more)
{
    static const struct mesos_status_more nothing = {0};
    more = more == NULL ? &nothing : more;
    Mesos__V1__TaskStatus *m = create_base(more);
    bool is_new = m->task_id == NULL;
    if (is_new) {
        m->task_id = mesos_task_id_create(s->task_id.s);
    }
    /* Always set the following members, because the executor may have left them out, or
     * the agent may have corrected them. */
    m->state = (Mesos__V1__TaskState)s->state;
    m->has_source = 1;
    m->source = (Mesos__V1__TaskStatus__Source)s->source;
    m->has_timestamp = 1;
    m->timestamp = (double)s->wall_ms / 1000.0;
    free(m->uuid.data);
    mesos_uuid_encode(&s->uuid, &m->uuid);
    m->has_uuid = m->uuid.len > 0;
    if (m->agent_id == NULL && !MU_ID_EMPTY(s->agent_id)) {
        m->agent_id = mesos_agent_id_create(s->agent_id.s);
    }
    if (!MU_ID_EMPTY(s->container_id)) {
        if (m->container_status == NULL) {
            m->container_status =
                mesos_message_create(&mesos__v1__container_status__descriptor);
        }
        complete_container(m->container_status, s, more->context);
    }
    int reason = mesos_reason_parse(s->reason);
    bool is_translated = is_new && !more->keeps_words &&
                         mu_task_state_is_terminal((enum mu_task_state)s->state);
    if (reason >= 0 &&
        !(is_translated &&
          reason == MESOS__V1__TASK_STATUS__REASON__REASON_COMMAND_EXECUTOR_FAILED)) {
        m->has_reason = 1;
        m->reason = (Mesos__V1__TaskStatus__Reason)reason;
    }
    if (!is_new) {
        return m; /* keep the other members as the executor sent them */
    }
    if (more->executor_id != NULL && !MU_ID_EMPTY(*more->executor_id)) {
        m->executor_id = mesos_executor_id_create(more->executor_id->s);
    }
    if (s->message[0] != '\0') {
        m->message = is_translated ? end_in_mesos_words(s) : mu_xstrdup(s->message);
    }
    m->has_healthy = s->has_healthy;
    m->healthy = s->healthy;
    add_check(m, more);
    return m;
}

Mesos__V1__TaskStatus *
mesos_status_create_shown(const struct mu_task_info *t,
                          const struct mu_task_status *s,
                          const struct mu_container_context *context)
{
    const struct mu_executor_info *e = t->executor;
    /* In Mesos, the executor of a command has the task's id. */
    struct mu_executor_id own = {0};
    if (e == NULL && s->source != MU_SOURCE_MASTER) {
        memcpy(own.s, t->id.s, sizeof(own.s));
    }
    const struct mesos_status_more more = {
        .executor_id = e != NULL ? &e->id : &own,
        .context = context,
        .keeps_words = e != NULL && e->type == MU_EXECUTOR_CUSTOM,
    };
    return mesos_status_create(s, &more);
}

/* ---- reading ---- */

static void read_address(const Mesos__V1__ContainerStatus *c, struct mu_task_status *out)
{
    for (size_t i = 0; i < c->n_network_infos; i++) {
        const Mesos__V1__NetworkInfo *net = c->network_infos[i];
        const char *ip =
            net->n_ip_addresses > 0 ? net->ip_addresses[0]->ip_address : NULL;
        if (ip != NULL && strlen(ip) < sizeof(out->ip)) {
            memcpy(out->ip, ip, strlen(ip) + 1);
            return;
        }
    }
}

void mesos_check_result_read(const Mesos__V1__CheckStatusInfo *m,
                             struct mu_check_result *out)
{
    if (m->command != NULL && m->command->has_exit_code) {
        out->status = m->command->exit_code;
        out->is_good = out->status == 0;
    } else if (m->http != NULL && m->http->has_status_code) {
        out->status = (int32_t)m->http->status_code;
        out->is_good = out->status >= 200 && out->status < 400;
    } else if (m->tcp != NULL && m->tcp->has_succeeded) {
        out->is_good = m->tcp->succeeded != 0;
        out->status = out->is_good;
    } else {
        return;
    }
    out->is_known = true;
}

int mesos_status_read(const Mesos__V1__TaskStatus *m,
                      struct mu_task_status *out,
                      struct mu_error *err)
{
    struct mu_task_status s = {
        .state = (uint32_t)m->state,
        .source = m->has_source ? (uint32_t)m->source : MU_SOURCE_MASTER,
        .wall_ms = m->has_timestamp ? mesos_ms_from_seconds(m->timestamp) : 0,
        .has_healthy = m->has_healthy != 0,
        .healthy = m->healthy != 0,
    };
    int rc = MU_ID_SET(&s.task_id, "task_id", m->task_id->value, err);
    if (rc == 0 && m->agent_id != NULL) {
        rc = MU_ID_SET(&s.agent_id, "agent_id", m->agent_id->value, err);
    }
    if (rc == 0 && m->has_uuid) {
        rc = mesos_uuid_decode(&m->uuid, &s.uuid, err);
    }
    const Mesos__V1__ContainerStatus *c = m->container_status;
    if (rc == 0 && c != NULL && c->container_id != NULL) {
        rc = MU_ID_SET(&s.container_id, "container_id", c->container_id->value, err);
    }
    if (rc < 0) {
        return rc;
    }
    if (c != NULL) {
        read_address(c, &s);
    }
    if (m->has_reason) {
        (void)snprintf(s.reason, sizeof(s.reason), "%s", mesos_reason_name(m->reason));
    }
    task_status_set_message(&s, m->message != NULL ? m->message : "");
    *out = s;
    return 0;
}
