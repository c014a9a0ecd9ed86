/* See message_json.h. The encoder leaves out all members with the value 0, false or NULL.
 * The decoder requires only the members in require_members(). Peers of older versions
 * read these messages, so a member never changes its name or meaning. */
#include "codec/message_json.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "codec/check_json.h"
#include "codec/task_json.h"
#include "domain/task.h"

/* Write a member, unless the list is empty. */
static void
strings_encode(struct mu_jw *w, const char *key, const struct mu_strings *list)
{
    if (list->count > 0) {
        mu_jw_key(w, key);
        mu_strings_encode(w, list);
    }
}

/* The members are those of FrameworkInfo in Mesos. */
void framework_info_encode(struct mu_jw *w, const struct mu_framework_info *f)
{
    mu_jw_object_begin(w);
    mu_jw_opt_string(w, "id", f->id.s);
    mu_jw_opt_text(w, "name", f->name);
    mu_jw_opt_text(w, "user", f->user);
    mu_jw_opt_text(w, "role", f->role);
    mu_jw_opt_text(w, "hostname", f->hostname);
    mu_jw_opt_text(w, "principal", f->principal);
    mu_jw_opt_text(w, "webui", f->webui_url);
    mu_jw_opt_text(w, "driver", f->driver);
    mu_jw_opt_uint(w, "failover", f->failover_timeout_ms);
    mu_jw_opt_true(w, "checkpoint", f->checkpoint);
    mu_jw_opt_uint(w, "caps", f->capabilities);
    strings_encode(w, "roles", &f->roles);
    if (f->labels.count > 0) {
        mu_jw_key(w, "labels");
        mu_pairs_encode(w, &f->labels);
    }
    mu_jw_object_end(w);
}

void framework_info_decode(struct mu_jr *r,
                           const struct mu_jv *o,
                           struct mu_framework_info *out)
{
    /* Members with an error stay zero, so the caller can release the struct in any case.
     */
    *out = (struct mu_framework_info){0};
    MU_JR_ID(r, o, "id", &out->id);
    out->name = mu_jr_strdup(r, o, "name");
    out->user = mu_jr_strdup(r, o, "user");
    out->role = mu_jr_strdup(r, o, "role");
    out->hostname = mu_jr_strdup(r, o, "hostname");
    out->principal = mu_jr_strdup(r, o, "principal");
    out->webui_url = mu_jr_strdup(r, o, "webui");
    out->driver = mu_jr_strdup(r, o, "driver");
    out->failover_timeout_ms = mu_jr_uint(r, o, "failover", INT64_MAX);
    out->checkpoint = mu_jr_bool(r, o, "checkpoint");
    /* Accept bits that this version does not know, because a later version may set them.
     */
    out->capabilities = (uint32_t)mu_jr_uint(r, o, "caps", UINT32_MAX);
    mu_strings_decode(r, o, "roles", &out->roles);
    mu_pairs_decode(r, o, "labels", &out->labels);
}

void agent_info_encode(struct mu_jw *w, const struct mu_agent_info *a)
{
    mu_jw_object_begin(w);
    mu_jw_opt_string(w, "id", a->id.s);
    mu_jw_opt_text(w, "hostname", a->hostname);
    mu_jw_opt_text(w, "ip", a->ip);
    mu_jw_opt_text(w, "version", a->version);
    mu_jw_opt_uint(w, "port", a->port);
    mu_jw_opt_uint(w, "can", a->abilities);
    mu_jw_opt_uint(w, "runtimes", a->runtimes);
    mu_jw_opt_text(w, "containerizers", a->containerizers);
    mu_jw_key(w, "res");
    mu_resources_encode(w, &a->resources);
    if (a->attributes.count > 0) {
        mu_jw_key(w, "attrs");
        mu_pairs_encode(w, &a->attributes);
    }
    mu_jw_object_end(w);
}

void agent_info_decode(struct mu_jr *r, const struct mu_jv *o, struct mu_agent_info *out)
{
    *out = (struct mu_agent_info){0};
    MU_JR_ID(r, o, "id", &out->id);
    out->hostname = mu_jr_strdup(r, o, "hostname");
    out->ip = mu_jr_strdup(r, o, "ip");
    out->version = mu_jr_strdup(r, o, "version");
    out->port = (uint32_t)mu_jr_uint(r, o, "port", UINT16_MAX);
    out->containerizers = mu_jr_strdup(r, o, "containerizers");
    /* An old agent (built from commit 9420823) does not send this member, so its
     * abilities are 0. */
    out->abilities = (uint32_t)mu_jr_uint(r, o, "can", UINT32_MAX);
    out->runtimes = (uint32_t)mu_jr_uint(r, o, "runtimes", UINT32_MAX);
    mu_resources_decode(r, o, "res", &out->resources);
    mu_pairs_decode(r, o, "attrs", &out->attributes);
}

static void away_encode(struct mu_jw *w, const struct mu_unavailability *u)
{
    if (u->is_set) {
        mu_jw_key(w, "away");
        mu_jw_object_begin(w);
        mu_jw_kv_int(w, "start", u->start_ns);
        mu_jw_opt_uint(w, "duration", u->duration_ns);
        mu_jw_object_end(w);
    }
}

static void
away_decode(struct mu_jr *r, const struct mu_jv *o, struct mu_unavailability *out)
{
    const struct mu_jv *away = mu_jv_get(o, "away");
    if (away != NULL) {
        out->is_set = true;
        out->start_ns = mu_jr_int(r, away, "start");
        out->duration_ns = mu_jr_uint(r, away, "duration", INT64_MAX);
    }
}

/* Frameworks get no list of the agents. So each offer repeats the properties of its
 * agent. */
static void offer_encode(struct mu_jw *w, const struct mu_offer *o)
{
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "id", o->id.s);
    mu_jw_opt_string(w, "fw", o->framework_id.s);
    mu_jw_kv_string(w, "agent", o->agent_id.s);
    mu_jw_opt_text(w, "hostname", o->hostname);
    mu_jw_opt_text(w, "ip", o->ip);
    mu_jw_opt_text(w, "version", o->version);
    mu_jw_opt_uint(w, "port", o->port);
    mu_jw_opt_uint(w, "can", o->abilities);
    mu_jw_opt_uint(w, "runtimes", o->runtimes);
    mu_jw_key(w, "res");
    mu_resources_encode(w, &o->resources);
    if (o->attributes.count > 0) {
        mu_jw_key(w, "attrs");
        mu_pairs_encode(w, &o->attributes);
    }
    mu_jw_opt_text(w, "role", o->role);
    strings_encode(w, "executors", &o->executors);
    away_encode(w, &o->unavailable);
    mu_jw_object_end(w);
}

static void offer_decode(struct mu_jr *r, const struct mu_jv *o, struct mu_offer *out)
{
    *out = (struct mu_offer){0};
    MU_JR_ID(r, o, "id", &out->id);
    MU_JR_ID(r, o, "fw", &out->framework_id);
    MU_JR_ID(r, o, "agent", &out->agent_id);
    out->hostname = mu_jr_strdup(r, o, "hostname");
    out->ip = mu_jr_strdup(r, o, "ip");
    out->version = mu_jr_strdup(r, o, "version");
    out->port = (uint32_t)mu_jr_uint(r, o, "port", UINT16_MAX);
    out->abilities = (uint32_t)mu_jr_uint(r, o, "can", UINT32_MAX);
    out->runtimes = (uint32_t)mu_jr_uint(r, o, "runtimes", UINT32_MAX);
    mu_resources_decode(r, o, "res", &out->resources);
    mu_pairs_decode(r, o, "attrs", &out->attributes);
    out->role = mu_jr_strdup(r, o, "role");
    mu_strings_decode(r, o, "executors", &out->executors);
    away_decode(r, o, &out->unavailable);
}

static void record_encode(struct mu_jw *w, const struct mu_task_record *x)
{
    mu_jw_object_begin(w);
    mu_jw_key(w, "info");
    /* Only the executor needs `wire`. It may be large, and one message holds all records.
     */
    struct mu_task_info info = *x->info;
    info.wire = NULL;
    info.wire_len = 0;
    /* Nor does a master need the contents of files. */
    info.files = (struct mu_files){0};
    for (size_t i = 0; i < x->info->files.count; i++) {
        const struct mu_task_file *f = &x->info->files.v[i];
        char room[TASK_FILE_BRIEF];
        mu_files_add(&info.files, f->kind, f->path, task_file_brief(f, room))->mode =
            f->mode;
    }
    task_info_encode(w, &info);
    mu_files_release(&info.files);
    /* `state` is the task's latest state. `status` holds the state that was last
     * forwarded, which may be older. The receiver needs both states. */
    mu_jw_kv_int(w, "state", x->state);
    mu_jw_key(w, "status");
    task_status_encode(w, &x->status);
    mu_jw_opt_true(w, "acked", x->terminal_acknowledged);
    check_results_encode(w, "results", &x->results);
    container_context_encode(w, &x->context);
    mu_jw_object_end(w);
}

static void usage_encode(struct mu_jw *w, const struct mu_task_usage *u)
{
    mu_jw_object_begin(w);
    mu_jw_opt_text(w, "task", u->task_id);
    mu_jw_opt_text(w, "fw", u->framework_id);
    mu_jw_opt_uint(w, "at", (uint64_t)u->sample.wall_ms);
    mu_jw_opt_uint(w, "cpu", u->sample.cpu_milli);
    mu_jw_opt_uint(w, "mem", u->sample.mem_bytes);
    mu_jw_opt_uint(w, "procs", u->sample.processes);
    mu_jw_object_end(w);
}

static void usages_decode(struct mu_jr *r, const struct mu_jv *o, struct mu_msg *m)
{
    mu_jv_foreach(e, mu_jr_objects(r, o, "usages"))
    {
        const char *task = mu_jr_string(r, e, "task");
        const char *framework = mu_jr_string(r, e, "fw");
        const struct mu_usage_sample sample = {
            .wall_ms = (int64_t)mu_jr_uint(r, e, "at", INT64_MAX),
            .cpu_milli = (uint32_t)mu_jr_uint(r, e, "cpu", UINT32_MAX),
            .mem_bytes = mu_jr_uint(r, e, "mem", INT64_MAX),
            .processes = (uint32_t)mu_jr_uint(r, e, "procs", UINT32_MAX),
        };
        /* A task's id is unique only within its framework. */
        if (task == NULL || framework == NULL) {
            mu_jr_fail(r, "usages", "each element needs task and fw");
            return;
        }
        mu_msg_add_usage(m, task, framework, &sample);
    }
}

static void lists_encode(struct mu_jw *w, const struct mu_msg *m)
{
    if (m->offer_id_count > 0) {
        mu_jw_key(w, "offer_ids");
        mu_jw_array_begin(w);
        for (size_t i = 0; i < m->offer_id_count; i++) {
            mu_jw_string(w, m->offer_ids[i].s);
        }
        mu_jw_array_end(w);
    }
/* Write a list. The arguments are the member's name, the count in struct mu_msg, and the
 * call that writes one element. */
#define LIST(key, count, call)                                                           \
    if (m->count > 0) {                                                                  \
        mu_jw_key(w, key);                                                               \
        mu_jw_array_begin(w);                                                            \
        for (size_t i = 0; i < m->count; i++) {                                          \
            call;                                                                        \
        }                                                                                \
        mu_jw_array_end(w);                                                              \
    }
    LIST("offers", offer_count, offer_encode(w, &m->offers[i]))
    LIST("tasks", task_count, task_info_encode(w, m->tasks[i]))
    LIST("statuses", status_count, task_status_encode(w, &m->statuses[i]))
    LIST("records", record_count, record_encode(w, &m->records[i]))
    LIST("frameworks", framework_count, framework_info_encode(w, &m->frameworks[i]))
    LIST("usages", usage_count, usage_encode(w, &m->usages[i]))
    LIST("operations", operation_count, operation_encode(w, &m->operations[i]))
    LIST("operation_statuses", operation_status_count,
         operation_status_encode(w, &m->operation_statuses[i]))
    LIST("executors", executor_count, executor_info_encode(w, m->executors[i]))
#undef LIST
}

void message_encode(struct mu_buf *out, const struct mu_msg *m)
{
    struct mu_jw jw, *w = &jw;
    mu_jw_init(w, out);
    mu_jw_object_begin(w);
    /* The type is sent as a name, so different versions may number the types
     * differently. */
    mu_jw_kv_string(w, "type", mu_msg_type_name((enum mu_msg_type)m->type));
    mu_jw_opt_string(w, "fw", m->framework_id.s);
    mu_jw_opt_string(w, "agent_id", m->agent_id.s);
    mu_jw_opt_string(w, "task_id", m->task_id.s);
    mu_jw_opt_string(w, "uuid", m->uuid.s);
    mu_jw_opt_uint(w, "refuse", m->refuse_ms);
    /* The meaning of this time depends on the message type. See domain/message.h. */
    mu_jw_opt_uint(w, "heartbeat", m->heartbeat_ms);
    mu_jw_opt_uint(w, "epoch", m->epoch);
    /* A grace period of 0 is not the same as no grace period, so 0 is written too. */
    if (m->has_grace) {
        mu_jw_key(w, "grace");
        mu_jw_uint(w, m->grace_ms);
    }
    mu_jw_opt_true(w, "mark_gone", m->mark_gone);
    mu_jw_opt_true(w, "unlisted", m->is_unlisted);
    mu_jw_opt_uint(w, "latest", m->latest_state);
    mu_jw_opt_text(w, "text", m->text);
    if (m->framework != NULL) {
        mu_jw_key(w, "framework");
        framework_info_encode(w, m->framework);
    }
    if (m->agent != NULL) {
        mu_jw_key(w, "agent");
        agent_info_encode(w, m->agent);
    }
    lists_encode(w, m);
    mu_jw_opt_uint(w, "can", m->abilities);
    checks_encode(w, "checks", &m->checks);
    check_results_encode(w, "results", &m->results);
    container_context_encode(w, &m->context);
    strings_encode(w, "roles", &m->roles);
    strings_encode(w, "task_ids", &m->task_ids);
    mu_jw_opt_string(w, "executor_id", m->executor_id.s);
    mu_jw_opt_int(w, "exit", m->exit_status);
    bytes_encode(w, "data", m->data, m->data_len);
    mu_jw_opt_text(w, "operation_id", m->operation_id);
    mu_jw_object_end(w);
}

static void offer_ids_decode(struct mu_jr *r, const struct mu_jv *o, struct mu_msg *m)
{
    const struct mu_jv *list = mu_jr_array(r, o, "offer_ids");
    /* An id takes the same memory however short it is. There is one offer for each agent
     * and role. */
    if (mu_jv_count(list) > 256 * 1024) {
        mu_jr_fail(r, "offer_ids", "the list is too long");
        return;
    }
    mu_jv_foreach(e, list)
    {
        struct mu_offer_id id;
        if (!mu_jv_is(e, MU_JV_TEXT) ||
            MU_ID_SET(&id, "offer id", mu_jv_text(e), r->err) < 0) {
            mu_jr_fail(r, "offer_ids", "a list of offer ids was expected");
            return;
        }
        mu_msg_add_offer_id(m, &id);
    }
}

static void tasks_decode(struct mu_jr *r, const struct mu_jv *o, struct mu_msg *m)
{
    mu_jv_foreach(e, mu_jr_array(r, o, "tasks"))
    {
        struct mu_task_info *t = task_info_decode(r, e);
        /* task_info_decode() has reported the error, so message_decode() refuses the
         * whole message. */
        if (t == NULL) {
            return;
        }
        mu_msg_add_task(m, t);
        /* The message has taken a reference of its own. */
        mu_task_info_unref(t);
    }
    mu_jv_foreach(e, mu_jr_array(r, o, "records"))
    {
        /* This fails if the record has no member `info`. */
        const struct mu_task_info *t = task_info_decode_packed(r, mu_jv_get(e, "info"));
        if (t == NULL) {
            return;
        }
        struct mu_task_record rec = {.info = t};
        rec.state = (uint32_t)mu_jr_uint(r, e, "state", MU_TASK_STATE_COUNT - 1);
        task_status_decode(r, mu_jv_get(e, "status"), &rec.status);
        rec.terminal_acknowledged = mu_jr_bool(r, e, "acked");
        check_results_decode(r, e, "results", &rec.results);
        container_context_decode(r, e, &rec.context);
        /* The message copies the results and takes a reference to the task. The originals
         * are released here. */
        mu_msg_add_record(m, &rec);
        mu_check_results_release(&rec.results);
        mu_task_info_unref(t);
    }
}

static void infos_decode(struct mu_jr *r, const struct mu_jv *o, struct mu_msg *m)
{
    /* Elements with an error are added too. message_decode() then drops the whole
     * message. */
    mu_jv_foreach(e, mu_jr_objects(r, o, "offers"))
    {
        struct mu_offer x;
        offer_decode(r, e, &x);
        mu_msg_add_offer(m, &x);
        mu_offer_release(&x);
    }
    mu_jv_foreach(e, mu_jr_objects(r, o, "statuses"))
    {
        struct mu_task_status s;
        task_status_decode(r, e, &s);
        mu_msg_add_status(m, &s);
    }
    mu_jv_foreach(e, mu_jr_objects(r, o, "frameworks"))
    {
        struct mu_framework_info f;
        framework_info_decode(r, e, &f);
        mu_msg_add_framework(m, &f);
        mu_framework_info_release(&f);
    }
    const struct mu_jv *framework = mu_jr_object(r, o, "framework");
    if (framework != NULL) {
        m->framework = mu_xcalloc(1, sizeof(*m->framework));
        framework_info_decode(r, framework, m->framework);
    }
    const struct mu_jv *agent = mu_jr_object(r, o, "agent");
    if (agent != NULL) {
        m->agent = mu_xcalloc(1, sizeof(*m->agent));
        agent_info_decode(r, agent, m->agent);
    }
}

static void operations_decode(struct mu_jr *r, const struct mu_jv *o, struct mu_msg *m)
{
    mu_jv_foreach(e, mu_jr_objects(r, o, "operations"))
    {
        struct mu_operation x;
        operation_decode(r, e, &x);
        mu_msg_add_operation(m, &x);
        mu_operation_release(&x);
    }
    mu_jv_foreach(e, mu_jr_objects(r, o, "operation_statuses"))
    {
        struct mu_operation_status x;
        operation_status_decode(r, e, &x);
        mu_msg_add_operation_status(m, &x);
        mu_operation_status_release(&x);
    }
    mu_jv_foreach(e, mu_jr_array(r, o, "executors"))
    {
        struct mu_executor_info *x = executor_info_decode(r, e);
        if (x == NULL) {
            return;
        }
        mu_msg_add_executor(m, x);
        mu_executor_info_unref(x);
    }
}

/* Each message type requires certain members. Refuse a message that lacks one of these
 * members, so that the state machines do not have to check for NULL. */
static void require_members(struct mu_jr *r, const struct mu_msg *m)
{
    static const struct {
        uint32_t type;
        const char *member;
        size_t offset; /* of the pointer in struct mu_msg that must not be NULL */
        /* The loop below reads a pointer at each offset, so the table can only have
         * members that are pointers. */
    } required[] = {
        {MU_MSG_SUBSCRIBE, "framework", offsetof(struct mu_msg, framework)},
        {MU_MSG_UPDATE_FRAMEWORK, "framework", offsetof(struct mu_msg, framework)},
        {MU_MSG_REGISTER, "agent", offsetof(struct mu_msg, agent)},
        {MU_MSG_REREGISTER, "agent", offsetof(struct mu_msg, agent)},
        {MU_MSG_UPDATE, "statuses", offsetof(struct mu_msg, statuses)},
        {MU_MSG_STATUS_UPDATE, "statuses", offsetof(struct mu_msg, statuses)},
        {MU_MSG_RUN_TASK, "tasks", offsetof(struct mu_msg, tasks)},
        {MU_MSG_RUN_TASK, "frameworks", offsetof(struct mu_msg, frameworks)},
        {MU_MSG_RUN_GROUP, "tasks", offsetof(struct mu_msg, tasks)},
        {MU_MSG_RUN_GROUP, "frameworks", offsetof(struct mu_msg, frameworks)},
        {MU_MSG_APPLY, "operations", offsetof(struct mu_msg, operations)},
        {MU_MSG_OPERATION_STATUS, "operation_statuses",
         offsetof(struct mu_msg, operation_statuses)},
        {MU_MSG_OPEN_CHANNEL, "text", offsetof(struct mu_msg, text)},
    };
    for (size_t i = 0; i < sizeof(required) / sizeof(required[0]); i++) {
        void *const *member =
            (void *const *)(const void *)((const char *)m + required[i].offset);
        if (m->type == required[i].type && *member == NULL) {
            mu_jr_fail(r, required[i].member, "this type of message needs it");
        }
    }
}

int message_decode(const void *data, size_t len, struct mu_msg *out, struct mu_error *err)
{
    struct mu_jr reader = {.err = err}, *r = &reader;
    mu_auto_jv struct mu_jv *o = mu_jr_load(r, data, len, MU_MESSAGE_MAX);
    if (o == NULL) {
        return r->status;
    }
    const char *name = mu_jr_string(r, o, "type");
    if (name == NULL) {
        return mu_fail(err, MU_E_INVALID, "a message needs a type");
    }
    int type = mu_msg_type_parse(name);
    /* A peer of a later version may know more types. The caller ignores this message, so
     * its other members do not matter. */
    if (type < 0) {
        mu_msg_init(out, MU_MSG_NONE);
        return 0;
    }
    struct mu_msg m;
    mu_msg_init(&m, (enum mu_msg_type)type);
    /* Read all members, whatever the type is. Members that the type does not use are
     * simply absent. */
    MU_JR_ID(r, o, "fw", &m.framework_id);
    MU_JR_ID(r, o, "agent_id", &m.agent_id);
    MU_JR_ID(r, o, "task_id", &m.task_id);
    MU_JR_ID(r, o, "uuid", &m.uuid);
    m.refuse_ms = mu_jr_uint(r, o, "refuse", INT64_MAX);
    m.heartbeat_ms = mu_jr_uint(r, o, "heartbeat", INT64_MAX);
    m.epoch = mu_jr_uint(r, o, "epoch", INT64_MAX);
    /* The encoder writes this member even if the grace period is 0. */
    m.has_grace = mu_jv_get(o, "grace") != NULL;
    m.grace_ms = mu_jr_uint(r, o, "grace", INT64_MAX);
    m.mark_gone = mu_jr_bool(r, o, "mark_gone");
    m.is_unlisted = mu_jr_bool(r, o, "unlisted");
    /* Refuse a number above the last task state, so that no `switch` sees an unknown
     * value. HOST_STATE has bits in this member. */
    m.latest_state = (uint32_t)mu_jr_uint(
        r, o, "latest",
        m.type == MU_MSG_HOST_STATE ? UINT32_MAX : MU_TASK_STATE_COUNT - 1);
    m.text = mu_jr_strdup(r, o, "text");
    offer_ids_decode(r, o, &m);
    tasks_decode(r, o, &m);
    infos_decode(r, o, &m);
    usages_decode(r, o, &m);
    m.abilities = (uint32_t)mu_jr_uint(r, o, "can", UINT32_MAX);
    checks_decode(r, o, "checks", &m.checks);
    check_results_decode(r, o, "results", &m.results);
    container_context_decode(r, o, &m.context);
    mu_strings_decode(r, o, "roles", &m.roles);
    mu_strings_decode(r, o, "task_ids", &m.task_ids);
    MU_JR_ID(r, o, "executor_id", &m.executor_id);
    m.exit_status = (int32_t)mu_jr_int(r, o, "exit");
    m.data = bytes_decode(r, o, "data", &m.data_len);
    m.operation_id = mu_jr_strdup(r, o, "operation_id");
    operations_decode(r, o, &m);
    require_members(r, &m);
    /* Decoders also add elements that have an error. mu_msg_release() frees them like the
     * others. */
    if (r->status < 0) {
        mu_msg_release(&m);
        return r->status;
    }
    mu_msg_move(out, &m);
    return 0;
}
