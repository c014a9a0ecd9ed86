/* See containers.h. */
#include "containers.h"

#include <stdlib.h>
#include <string.h>

#include "answers.h"
#include "kit/alloc.h"
#include "kit/json_members.h"
#include "objects.h"
#include "query.h"
#include "task.h"
#include "views/container_limits.h"

/* The latest measurement of one task's resource usage. */
struct reading {
    struct mu_container_usage usage;
    int64_t wall_ms;
    char *task_id, *framework_id;
};

/* "" selects all. */
struct filter {
    char container_id[MU_ID_MAX], framework_id[MU_ID_MAX], executor_id[MU_ID_MAX];
};

struct writer {
    const struct mso_route *route;
    struct mu_http_exchange *x;
    struct mso_object o;
    struct filter wanted;
    struct plug_requests requests;
    bool is_statistics;
    struct reading *readings;
    size_t count, cap;
    size_t next; /* where find_reading() continues its search */
    /* The ids of the containers of custom executors that are already in the answer. */
    struct mu_strings shared;
};

/* ---- readings ---- */

static void take_reading(void *arg, const void *data)
{
    struct writer *wr = arg;
    const struct mu_usage_row *row = data;
    /* The row without a task id describes the whole host. */
    if (row->task_id == NULL || row->latest == NULL) {
        return;
    }
    wr->readings = plug_grow(wr->readings, wr->count, &wr->cap, sizeof(*wr->readings));
    wr->readings[wr->count++] = (struct reading){
        .usage = *row->latest,
        .wall_ms = row->latest_ms,
        .task_id = plug_strdup(row->task_id),
        .framework_id = plug_strdup(row->framework_id),
    };
}

/* Find the reading of t, or return NULL. Readings and tasks have the same order, so the
 * search starts after the last match. The search skips the readings of tasks that the
 * user may not see. */
static const struct reading *find_reading(struct writer *wr, const struct mu_task_info *t)
{
    for (size_t i = wr->next; i < wr->count; i++) {
        const struct reading *r = &wr->readings[i];
        if (strcmp(r->task_id, t->id.s) == 0 &&
            strcmp(r->framework_id, t->framework_id.s) == 0) {
            wr->next = i + 1;
            return r;
        }
    }
    return NULL;
}

/* ---- JSON ---- */

static void write_secs(struct mu_jw *w, const char *key, uint64_t us)
{
    mu_jw_key(w, key);
    mu_jw_double(w, (double)us / 1e6);
}

static void
write_statistics(struct mu_jw *w, const struct reading *r, struct plug_limits limits)
{
    plug_kv_object(w, "statistics");
    mso_write_time(w, "timestamp", r->wall_ms);
    /* Zero means that the containerizer does not count processes. */
    if (r->usage.processes > 0) {
        mu_jw_kv_int(w, "processes", r->usage.processes);
    }
    write_secs(w, "cpus_user_time_secs", r->usage.cpu_user_us);
    write_secs(w, "cpus_system_time_secs", r->usage.cpu_system_us);
    mu_jw_key(w, "cpus_limit");
    mu_jw_milli_double(w, limits.cpus_milli);
    mu_jw_key(w, "cpus_soft_limit");
    mu_jw_milli_double(w, limits.soft_cpus_milli);
    plug_kv_uint(w, "mem_limit_bytes", limits.mem_bytes);
    plug_kv_uint(w, "mem_soft_limit_bytes", limits.soft_mem_bytes);
    plug_kv_uint(w, "mem_rss_bytes", r->usage.mem_rss_bytes);
    mu_jw_object_end(w);
}

/* The container of the executor, if the task of a group has one below it. Otherwise "".
 */
static const char *parent_of(const struct mu_local_task_row *t)
{
    const struct mu_executor_info *e = t->info->executor;
    return e != NULL && e->type == MU_EXECUTOR_GROUP ? t->context.parent.s : "";
}

static void write_status(struct mu_jw *w, const struct mu_local_task_row *t)
{
    plug_kv_object(w, "status");
    plug_kv_object(w, "container_id");
    mu_jw_kv_string(w, "value", t->container->s);
    if (parent_of(t)[0] != '\0') {
        plug_kv_object(w, "parent");
        mu_jw_kv_string(w, "value", parent_of(t));
        mu_jw_object_end(w);
    }
    mu_jw_object_end(w);
    if (t->pid > 0) {
        mu_jw_kv_int(w, "executor_pid", t->pid);
    }
    if (t->status_count > 0) {
        mso_write_network_infos(w, &t->statuses[t->status_count - 1]);
    }
    mu_jw_object_end(w);
}

static bool matches(const char *wanted, const char *id)
{
    return wanted[0] == '\0' || strcmp(wanted, id) == 0;
}

/* All tasks of a custom executor run in the executor's container. Return true if this
 * container was already written for another task. Otherwise remember the container. */
static bool is_written(struct writer *wr, const struct mu_local_task_row *t)
{
    const struct mu_executor_info *e = t->info->executor;
    if (e == NULL || e->type != MU_EXECUTOR_CUSTOM) {
        return false;
    }
    for (size_t i = 0; i < wr->shared.count; i++) {
        if (strcmp(wr->shared.v[i], t->container->s) == 0) {
            return true;
        }
    }
    mu_strings_add(&wr->shared, t->container->s);
    return false;
}

static void write_executor(struct mu_jw *w, const struct mu_task_info *t)
{
    const struct mu_executor_info *e = t->executor;
    /* In Mesos, a command executor has the same id as its task. */
    mu_jw_kv_string(w, "executor_id", e == NULL ? t->id.s : e->id.s);
    if (e == NULL) {
        mso_write_executor_name(w, "executor_name", t);
    } else {
        mu_jw_kv_string(w, "executor_name", e->name == NULL ? "" : e->name);
    }
    mu_jw_kv_string(w, "framework_id", t->framework_id.s);
    const char *source = e == NULL ? t->id.s : e->source;
    mu_jw_kv_string(w, "source", source == NULL ? "" : source);
}

static void write_container(void *arg, const void *data)
{
    struct writer *wr = arg;
    struct mu_jw *w = &wr->o.w;
    const struct mu_local_task_row *t = data;
    if (t->completed || (t->state != MU_TASK_RUNNING && t->state != MU_TASK_KILLING)) {
        return;
    }
    const char *executor =
        t->info->executor == NULL ? t->info->id.s : t->info->executor->id.s;
    /* As in Mesos, the statistics leave out a container that cannot be measured. */
    const struct reading *r = find_reading(wr, t->info);
    if ((wr->is_statistics && r == NULL) ||
        (!matches(wr->wanted.container_id, t->container->s) &&
         !matches(wr->wanted.container_id, parent_of(t))) ||
        !matches(wr->wanted.framework_id, t->info->framework_id.s) ||
        !matches(wr->wanted.executor_id, executor) || is_written(wr, t)) {
        return;
    }
    mu_jw_object_begin(w);
    if (!wr->is_statistics) {
        mu_jw_kv_string(w, "container_id", t->container->s);
    }
    write_executor(w, t->info);
    if (r != NULL) {
        write_statistics(w, r, plug_limits_of(&wr->requests, t, &r->usage));
    }
    if (!wr->is_statistics) {
        write_status(w, t);
    }
    mu_jw_object_end(w);
}

/* Answer the request, and free the writer. */
static void reply(void *arg)
{
    struct writer *wr = arg;
    const struct mso *m = wr->route->mso;
    struct plug_viewer viewer;
    mso_viewer_init(wr->route, m->host->http_request_of(wr->x), &viewer);
    plug_requests_read(&wr->requests, m->core);
    mso_list_begin(&wr->o);
    /* Collect the readings first, because write_container() looks them up. This query may
     * include tasks that are hidden from the user, because write_container() runs only
     * for visible tasks. */
    (void)m->core->query(m->core, MU_Q_LOCAL_USAGE, NULL, take_reading, wr);
    (void)plug_view(&viewer, MU_Q_LOCAL_TASKS, NULL, write_container, wr);
    mso_object_reply(&wr->o, m, wr->x);
    for (size_t i = 0; i < wr->count; i++) {
        free(wr->readings[i].task_id);
        free(wr->readings[i].framework_id);
    }
    free(wr->readings);
    mu_strings_release(&wr->shared);
    plug_requests_release(&wr->requests);
    free(wr);
}

static void measure_and_reply(const struct mso_route *r,
                              struct mu_http_exchange *x,
                              const struct filter *wanted,
                              bool is_statistics)
{
    struct writer *wr = PLUG_NEW(struct writer);
    *wr = (struct writer){
        .route = r, .x = x, .wanted = *wanted, .is_statistics = is_statistics};
    if (!r->mso->core->measure(r->mso->core, reply, wr)) {
        reply(wr);
    }
}

/* ---- requests ---- */

/* Read an id from the query. An absent parameter gives "". Return false if the value
 * cannot be an id, for example because it is too long. */
static bool
read_id(const struct mu_http_request *req, const char *name, char out[MU_ID_MAX])
{
    int len = mso_query_get(req->query, name, out, MU_ID_MAX);
    if (len < 0) {
        out[0] = '\0';
    }
    return len >= 0 || len == MU_E_NOT_FOUND;
}

void mso_on_containers(void *arg,
                       struct mu_http_exchange *x,
                       const struct mu_http_request *req)
{
    const struct mso_route *route = arg;
    struct filter f = {0};
    bool is_valid = read_id(req, "container_id", f.container_id) &&
                    read_id(req, "framework_id", f.framework_id) &&
                    read_id(req, "executor_id", f.executor_id);
    bool has_container = f.container_id[0] != '\0';
    bool has_framework = f.framework_id[0] != '\0';
    /* In Mesos, executors of different frameworks may have the same id. So executor_id
     * needs framework_id. */
    if (!is_valid || (has_container && has_framework) ||
        (f.executor_id[0] != '\0' && !has_framework)) {
        mso_reply_text(route->mso, x, 400,
                       "give either container_id, or framework_id and, if you like, "
                       "executor_id");
        return;
    }
    measure_and_reply(route, x, &f, false);
}

void mso_on_statistics(void *arg,
                       struct mu_http_exchange *x,
                       const struct mu_http_request *req)
{
    (void)req;
    measure_and_reply(arg, x, &(const struct filter){0}, true);
}

static void write_pending(void *arg, const void *data)
{
    struct mu_jw *w = arg;
    const struct mu_local_task_row *t = data;
    if (t->completed || t->state != MU_TASK_STAGING) {
        return;
    }
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "operation", "launch");
    plug_kv_object(w, "args");
    mu_jw_kv_string(w, "containerId", t->container->s);
    mu_jw_object_end(w);
    mu_jw_object_end(w);
}

void mso_on_containerizer(void *arg,
                          struct mu_http_exchange *x,
                          const struct mu_http_request *req)
{
    const struct mso_route *route = arg;
    struct plug_viewer viewer;
    struct mso_object o;
    mso_viewer_init(route, req, &viewer);
    mso_object_begin(&o);
    plug_kv_array(&o.w, "pending");
    (void)plug_view(&viewer, MU_Q_LOCAL_TASKS, NULL, write_pending, &o.w);
    mu_jw_array_end(&o.w);
    mso_object_reply(&o, route->mso, x);
}
