/* See common_calls.h. */
#include "operator/common_calls.h"

#include <stdlib.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/vec.h"
#include "common/viewer.h"
#include "mesos/fields.h"
#include "mesos/operator.pb-c.h"
#include "mesos/times.h"
#include "operator/file_calls.h"

#define CREATE(name) mesos_message_create(&mesos__v1__##name##__descriptor)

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
    m->version_info->version = mu_xstrdup(MUSTER_VERSION);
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

/* The member `set_logging_level` of the call, which has the same type in the calls of
 * masters and agents. */
static const Mesos__V1__Operator__SetLoggingLevel *level_of(const struct operator_call *c)
{
    const ProtobufCFieldDescriptor *f = protobuf_c_message_descriptor_get_field_by_name(
        c->message->descriptor, "set_logging_level");
    return *(const Mesos__V1__Operator__SetLoggingLevel *const *)mesos_field_at(
        c->message, f);
}

static void on_set_level(void *arg, struct operator_call *c)
{
    struct operator_common *common = arg;
    const Mesos__V1__Operator__SetLoggingLevel *m = level_of(c);
    if (m->duration->nanoseconds < 0) {
        operator_call_refuse(c, 400, "The duration of the logging level is negative");
        return;
    }
    common->host->timer_cancel(common->host, common->normal);
    common->normal = NULL;
    set_verbosity(common, m->level);
    if (m->level != 0) {
        common->normal = common->host->timer_start(
            common->host, (uint64_t)mesos_ms_from_ns(m->duration->nanoseconds), on_normal,
            common);
    }
    operator_call_done(c, 200);
}

/* ---- files ---- */

static void on_list_files(void *arg, struct operator_call *c)
{
    operator_list_files(&((const struct operator_common *)arg)->core->core, c);
}

static void on_read_file(void *arg, struct operator_call *c)
{
    operator_read_file(&((const struct operator_common *)arg)->core->core, c);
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
        c->host->timer_cancel(c->host, c->normal);
        c->normal = NULL;
    }
}
