/* See common_calls.h. */
#include "operator/common_calls.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/host_calls.h"
#include "base/vec.h"
#include "mesos/fields.h"
#include "mesos/operator.pb-c.h"
#include "mesos/times.h"
#include "peers/mesos_release.h"
#include "rights/viewer.h"

#define CREATE(name) mesos_message_create(&mesos__v1__##name##__descriptor)

/* ---- LIST_FILES and READ_FILE ---- */

/* A call whose file is being read. */
struct reading {
    const struct mu_core *core;
    struct operator_call *c;
    struct mu_file *file;
};

static void *create_list(const struct mu_file_part *part)
{
    Mesos__V1__Operator__Files *m = CREATE(operator__files);
    m->n_file_infos = part->row_count;
    m->file_infos = mu_xcalloc(part->row_count, sizeof(*m->file_infos));
    for (size_t i = 0; i < part->row_count; i++) {
        const struct mu_file_row *row = &part->rows[i];
        Mesos__V1__FileInfo *f = m->file_infos[i] = CREATE(file_info);
        f->path = mu_xstrdup(row->path);
        f->has_nlink = f->has_size = f->has_mode = 1;
        f->nlink = (int32_t)row->links;
        f->size = (uint64_t)row->size;
        f->mtime = mesos_time_create(row->modified_s * 1000);
        f->mode = row->mode;
        f->uid = mu_xstrdup(row->user);
        f->gid = mu_xstrdup(row->group);
    }
    return m;
}

static void *create_piece(const struct mu_file_part *part)
{
    Mesos__V1__Operator__FilePart *m = CREATE(operator__file_part);
    m->size = (uint64_t)part->size;
    m->data.len = part->len;
    m->data.data = part->len > 0 ? mu_xmemdup(part->data, part->len) : NULL;
    return m;
}

static void end(void *arg)
{
    struct reading *r = arg;
    r->core->file_close(r->file);
    free(r);
}

static void on_part(void *arg, const struct mu_file_part *part)
{
    struct reading *r = arg;
    bool is_list = strcmp(r->c->type, "LIST_FILES") == 0;
    if (part->status == 200) {
        operator_call_answer(r->c, is_list ? create_list(part) : create_piece(part));
    } else {
        operator_call_refuse(r->c, part->status, part->text);
    }
    end(r);
}

/* Return the call's member with this name. The member has the same type in the calls of
 * masters and agents. */
static const void *part_of(const struct operator_call *c, const char *name)
{
    const void *part;
    const ProtobufCFieldDescriptor *f =
        protobuf_c_message_descriptor_get_field_by_name(c->message->descriptor, name);
    memcpy(&part, mesos_field_at(c->message, f), sizeof(part));
    return part;
}

static void begin(const struct operator_common *common,
                  struct operator_call *c,
                  struct mu_file_ask *ask)
{
    const struct mu_core *core = &common->core->core;
    struct reading *r = MU_NEW(struct reading);
    *r = (struct reading){.core = core, .c = c};
    ask->struct_size = sizeof(*ask);
    ask->role = c->role;
    ask->principal = c->principal;
    r->file = core->file_open(core, ask, on_part, r);
    if (r->file == NULL) {
        operator_call_refuse(c, 503, "No worker is free");
        free(r);
        return;
    }
    /* The process may stop while the worker still waits for a slow disk. In that case,
     * operator_api_destroy() calls end(). */
    c->cancel = end;
    c->cancel_arg = r;
}

static void on_list_files(void *arg, struct operator_call *c)
{
    const Mesos__V1__Operator__ListFiles *m = part_of(c, "list_files");
    struct mu_file_ask ask = {.verb = MU_FILE_LIST, .path = m->path};
    begin(arg, c, &ask);
}

static void on_read_file(void *arg, struct operator_call *c)
{
    const Mesos__V1__Operator__ReadFile *m = part_of(c, "read_file");
    struct mu_file_ask ask = {.verb = MU_FILE_READ, .path = m->path, .length = -1};
    /* No file is larger than INT64_MAX, so larger numbers can be reduced to INT64_MAX. */
    ask.offset = m->offset < INT64_MAX ? (int64_t)m->offset : INT64_MAX;
    if (m->has_length) {
        ask.length = m->length < INT64_MAX ? (int64_t)m->length : INT64_MAX;
    }
    begin(arg, c, &ask);
}

/* ---- GET_HEALTH ---- */

static void on_health(void *arg, struct operator_call *c)
{
    (void)arg;
    Mesos__V1__Operator__Health *m = CREATE(operator__health);
    m->healthy = 1;
    operator_call_answer(c, m);
}

/* ---- GET_FLAGS and GET_VERSION ---- */

struct flag_list {
    Mesos__V1__Flag **v;
    size_t count, cap;
};

static void add_flag(void *arg, const void *data)
{
    struct flag_list *list = arg;
    const struct mu_flag_row *row = data;
    Mesos__V1__Flag *m = CREATE(flag);
    m->name = mu_xstrdup(row->name);
    m->value = mu_xstrdup(row->value);
    MU_VEC_PUSH(list, m);
}

static void on_flags(void *arg, struct operator_call *c)
{
    const struct operator_common *common = arg;
    struct flag_list list = {0};
    const struct mu_core *core = &common->core->core;
    (void)core->query(core, MU_Q_FLAGS, NULL, add_flag, &list); /* cannot fail */
    Mesos__V1__Operator__Flags *m = CREATE(operator__flags);
    m->flags = list.v;
    m->n_flags = list.count;
    operator_call_answer(c, m);
}

static void on_version(void *arg, struct operator_call *c)
{
    (void)arg;
    Mesos__V1__Operator__Version *m = CREATE(operator__version);
    m->version_info = CREATE(version_info);
    m->version_info->version = mu_xstrdup(PLUG_MESOS_VERSION);
    m->version_info->muster_version = mu_xstrdup(MUSTER_VERSION);
    /* Builds are reproducible, so they do not contain the time. */
    m->version_info->build_date = mu_xstrdup("");
    m->version_info->build_user = mu_xstrdup("");
    m->version_info->has_build_time = 1;
    operator_call_answer(c, m);
}

/* ---- GET_METRICS ---- */

struct metric_list {
    Mesos__V1__Metric **v;
    size_t count, cap;
};

static void add_metric(void *arg, const char *name, double value)
{
    struct metric_list *list = arg;
    Mesos__V1__Metric *m = CREATE(metric);
    m->name = mu_xstrdup(name);
    m->has_value = 1;
    m->value = value;
    MU_VEC_PUSH(list, m);
}

/* The timeout of the call does not matter, because all values are available at once. */
static void on_metrics(void *arg, struct operator_call *c)
{
    const struct operator_common *common = arg;
    struct metric_list list = {0};
    /* Use the permission of the endpoint /metrics/snapshot, which gives the same data. */
    if (!operator_call_may(c, MU_ACTION_GET_ENDPOINTS, "/metrics/snapshot")) {
        return;
    }
    struct plug_viewer v;
    plug_viewer_init_person(&v, common->host, &common->core->core, c->principal);
    plug_view_metrics(&v, add_metric, &list);
    Mesos__V1__Operator__Metrics *m = CREATE(operator__metrics);
    m->metrics = list.v;
    m->n_metrics = list.count;
    operator_call_answer(c, m);
}

/* ---- the logging level ---- */

static void set_verbosity(struct operator_common *common, uint32_t verbosity)
{
    int level = common->normal_level;
    for (uint32_t i = 0; i < verbosity && level < MU_TRACE; i++) {
        level++;
    }
    common->verbosity = verbosity;
    (void)common->core->log_level(common->core, level);
}

static void on_normal(void *arg)
{
    struct operator_common *common = arg;
    common->normal = NULL;
    set_verbosity(common, 0);
}

static void on_get_level(void *arg, struct operator_call *c)
{
    const struct operator_common *common = arg;
    Mesos__V1__Operator__LoggingLevel *m = CREATE(operator__logging_level);
    m->level = common->verbosity;
    operator_call_answer(c, m);
}

static void on_set_level(void *arg, struct operator_call *c)
{
    struct operator_common *common = arg;
    const Mesos__V1__Operator__SetLoggingLevel *m = part_of(c, "set_logging_level");
    if (m->duration->nanoseconds < 0) {
        operator_call_refuse(c, 400, "The duration of the logging level is negative");
        return;
    }
    host_timer_stop(common->host, &common->normal);
    set_verbosity(common, m->level);
    if (m->level != 0) {
        common->normal = common->host->timer_start(
            common->host, (uint64_t)mesos_ms_from_ns(m->duration->nanoseconds), on_normal,
            common);
    }
    operator_call_done(c, 200);
}

const struct operator_entry operator_common_entries[OPERATOR_COMMON_COUNT] = {
    {"GET_HEALTH", MU_ACTION_OPEN, on_health},
    {"GET_FLAGS", MU_ACTION_VIEW_FLAGS, on_flags},
    {"GET_VERSION", MU_ACTION_OPEN, on_version},
    {"GET_METRICS", MU_ACTION_OPEN, on_metrics},
    {"GET_LOGGING_LEVEL", MU_ACTION_OPEN, on_get_level},
    {"SET_LOGGING_LEVEL", MU_ACTION_SET_LOG_LEVEL, on_set_level},
    {"LIST_FILES", MU_ACTION_OPEN, on_list_files},
    {"READ_FILE", MU_ACTION_OPEN, on_read_file},
};

void operator_common_init(struct operator_common *c, const struct mu_locked_core *core)
{
    *c = (struct operator_common){
        .host = core->host, .core = core, .normal_level = core->log_level(core, 0)};
}

void operator_common_release(struct operator_common *c)
{
    if (c->host != NULL) {
        host_timer_stop(c->host, &c->normal);
    }
}
