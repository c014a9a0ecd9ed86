/* See cluster.h.
 *
 * The order of the queries matters. on_usage() looks for the agent of each task, so the
 * agents come first. mst_cluster_add_app_task() looks for the usage of each
 * task, so the usage comes before the tasks. */
#include "master/cluster.h"

#include <stdlib.h>
#include <string.h>

#include "common/alloc.h"
#include "common/list.h"
#include "master/task_row.h"

/* ---- indexes ---- */

/* Return a zeroed element at the end. */
static void *index_add(struct mst_index *x, size_t size)
{
    x->size = size;
    x->v = plug_grow(x->v, x->count, &x->cap, size);
    void *element = (char *)x->v + x->count++ * size;
    memset(element, 0, size);
    return element;
}

static void index_sort(struct mst_index *x)
{
    if (x->count > 1) {
        qsort(x->v, x->count, x->size, plug_compare_texts);
    }
}

static void *index_find(const struct mst_index *x, const char *id)
{
    return x->count > 0 ? bsearch(&id, x->v, x->count, x->size, plug_compare_texts)
                        : NULL;
}

const void *mst_index_find(const struct mst_index *x, const char *id)
{
    return index_find(x, id);
}

/* Rows are valid only during the callback, so their strings are copied. */
static const char *keep(struct mst_cluster *c, const char *text)
{
    if (text == NULL) {
        return NULL;
    }
    mu_strings_add(&c->texts, text);
    /* Each string has its own memory, so the pointer stays valid when the list grows. */
    return c->texts.v[c->texts.count - 1];
}

/* ---- the views ---- */

static void on_agent(void *arg, const void *row)
{
    struct mst_cluster *c = arg;
    const struct mu_agent_row *a = row;
    struct mst_node *n = index_add(&c->nodes, sizeof(*n));
    n->id = keep(c, a->id);
    n->host = keep(c, a->hostname);
    n->is_draining = a->connected && a->drain == MU_DRAINING;
    /* The core's count includes tasks that are hidden from the user, so use it only if
     * the viewer sees all tasks. */
    n->tasks = c->viewer.sees_all ? (uint32_t)a->task_count : 0;
    /* An active agent that waits for something accepts no new tasks. */
    if (a->active && a->waiting_for == NULL) {
        mst_room_add(&c->room, a->hostname, a->total, a->used);
    }
}

static void on_usage(void *arg, const void *row)
{
    struct mst_cluster *c = arg;
    const struct mu_usage_row *u = row;
    struct mst_node *n = u->agent_id != NULL ? index_find(&c->nodes, u->agent_id) : NULL;
    /* A task that has just started has no sample yet. The row type also allows a row for
     * a whole host, which would count the host's tasks twice. */
    if (u->sample_count == 0 || u->task_id == NULL) {
        return;
    }
    const struct mu_usage_sample *last = &u->samples[u->sample_count - 1];
    if (n != NULL) {
        n->is_measured = true;
        n->used_cpus_milli += last->cpu_milli;
        n->used_mem_bytes += last->mem_bytes;
    }
    struct mst_usage *out = index_add(&c->usages, sizeof(*out));
    out->id = keep(c, u->task_id);
    out->cpu_milli = last->cpu_milli;
    out->mem_bytes = last->mem_bytes;
}

static void on_queued(void *arg, const void *row)
{
    struct mst_cluster *c = arg;
    const struct mu_queue_row *q = row;
    struct mst_queued *out = index_add(&c->queued, sizeof(*out));
    *out = (struct mst_queued){
        .app_id = keep(c, q->app->id),
        .count = q->count,
        .delay_left_ms = q->delay_left_ms,
        .since_ms = q->since_ms,
        .unused = q->offers_unused,
        .waiting_for = keep(c, q->waiting_for),
    };
}

static void on_deployment(void *arg, const void *row)
{
    struct mst_cluster *c = arg;
    const struct mu_deployment_row *d = row;
    struct mst_deployment *out = index_add(&c->deployments, sizeof(*out));
    *out = (struct mst_deployment){
        .id = keep(c, d->id),
        .step = d->current_step,
        .is_paused = d->phase == MU_PHASE_PAUSED,
        .is_rollback = d->undoes != NULL,
        .step_count = d->step_count,
        .waiting_for = keep(c, d->waiting_for),
    };
}

/* Count the task, and keep the first counted task as the example for the verdict. */
static void exemplify(struct mst_cluster *c,
                      struct mst_example *e,
                      const struct mu_app_task_row *t,
                      const char *text)
{
    if (e->count++ == 0) {
        e->host = keep(c, t->host != NULL ? t->host : "an unknown host");
        e->text = keep(c, text);
    }
}

static void count_task(struct mst_cluster *c,
                       struct mst_crowd *crowd,
                       const struct mu_app_task_row *t)
{
    switch (t->state) {
    case MU_TASK_STAGING:
    case MU_TASK_STARTING:
        exemplify(c, &crowd->starting, t, mst_start_activity(t));
        break;
    case MU_TASK_UNREACHABLE:
        /* The verdict about an app names one of these tasks and its host, and the number
         * of the others. */
        exemplify(c, &crowd->away, t, NULL);
        break;
    case MU_TASK_KILLING:
        crowd->ending++;
        break;
    case MU_TASK_RUNNING:
        if (mst_failed_check(t) != NULL) {
            exemplify(c, &crowd->sick, t, mst_failed_check(t));
        } else if (mst_first_check(t) != NULL) {
            exemplify(c, &crowd->unchecked, t, mst_first_check(t));
        }
        break;
    default:
        break;
    }
}

static void
add_usage(const struct mst_cluster *c, struct mst_crowd *crowd, const char *task_id)
{
    const struct mst_usage *u = mst_index_find(&c->usages, task_id);
    if (u != NULL) {
        crowd->is_measured = true;
        crowd->used_cpus_milli += u->cpu_milli;
        crowd->used_mem_bytes += u->mem_bytes;
    }
}

void mst_cluster_add_app_task(void *arg, const void *row)
{
    struct mst_cluster *c = arg;
    const struct mu_app_task_row *t = row;
    /* A crowd is the summary of one app's tasks. The tasks arrive sorted by app, so this
     * task belongs to the last crowd or begins a new crowd. */
    struct mst_crowd *crowd = c->crowds.count > 0
                                  ? (struct mst_crowd *)c->crowds.v + c->crowds.count - 1
                                  : NULL;
    if (crowd == NULL || strcmp(crowd->app_id, t->app_id) != 0) {
        crowd = index_add(&c->crowds, sizeof(*crowd));
        crowd->app_id = keep(c, t->app_id);
    }
    count_task(c, crowd, t);
    if (t->app != NULL) {
        /* During an upgrade, the tasks of an app can have different definitions. So take
         * the resources from each task's own definition. */
        crowd->cpus_milli += t->app->cpus_milli;
        crowd->mem_milli += t->app->mem_milli;
    }
    add_usage(c, crowd, t->id);
    for (size_t i = 0; i < t->container_count; i++) {
        add_usage(c, crowd, t->containers[i].task_id);
    }
}

static void add_app_task(struct mst_cluster *c, const struct mst_task_view *v)
{
    struct mst_app_task *out = index_add(&c->app_tasks, sizeof(*out));
    char *named_ports = mst_named_ports(v);
    *out = (struct mst_app_task){
        .id = keep(c, v->id),
        .staged_ms = v->staged_ms,
        .started_ms = v->started_ms,
        .version_ms = v->version_ms,
        .why = keep(c, v->why),
        .why_intro = v->why_intro,
        .named_ports = keep(c, named_ports),
    };
    free(named_ports);
}

static void on_app_task(void *arg, const void *row)
{
    struct mst_task_view v;
    mst_view_app_task(row, &v);
    add_app_task(arg, &v);
}

/* The master knows the containers of a pod instance as tasks, and does not know the
 * instance itself. */
static void on_instance(void *arg, const void *row)
{
    struct mst_cluster *c = arg;
    const struct mu_app_task_row *t = row;
    for (size_t i = 0; i < t->container_count; i++) {
        struct mst_task_view v;
        mst_view_container(t, i, &v);
        add_app_task(c, &v);
    }
}

void mst_cluster_count_task(void *arg, const void *row)
{
    struct mst_cluster *c = arg;
    const struct mu_task_row *t = row;
    /* The master also remembers tasks that have ended. These tasks use no resources of
     * their agent. */
    if (!t->completed) {
        struct mst_node *n = index_find(&c->nodes, t->info->agent_id.s);
        if (n != NULL) {
            n->tasks++;
        }
    }
}

/* Usage is missing until the agents have reported it. */
void mst_cluster_add_usage(struct mst_cluster *c)
{
    const struct mu_core *core = c->viewer.core;
    /* Query without the viewer, because the sum for an agent must include hidden tasks.
     * This reveals nothing about a single hidden task, because the usage of a single task
     * is looked up only for visible tasks. */
    (void)core->query(core, MU_Q_USAGE, NULL, on_usage, c);
    index_sort(&c->usages);
}

static int
read_view(struct mst_cluster *c, uint32_t type, const char *key, mu_row_cb on_row)
{
    int rc = plug_view(&c->viewer, type, key, on_row, c);
    return rc < 0 ? rc : 0;
}

void mst_cluster_read_nodes(struct mst_cluster *c, const struct plug_viewer *v)
{
    *c = (struct mst_cluster){.viewer = *v, .now_ms = v->host->wall_ms(v->host)};
    c->room.is_unknown = read_view(c, MU_Q_AGENTS, NULL, on_agent) < 0;
    /* Sort before mst_cluster_add_usage(), which searches the nodes. */
    index_sort(&c->nodes);
}

void mst_cluster_count_tasks(struct mst_cluster *c)
{
    if (!c->viewer.sees_all) {
        (void)read_view(c, MU_Q_TASKS, NULL, mst_cluster_count_task);
    }
    mst_cluster_add_usage(c);
}

static void on_staying(void *arg, const void *row)
{
    struct mst_cluster *c = arg;
    const struct mu_app_task_row *t = row;
    struct mst_node *n =
        t->waiting_for != NULL ? index_find(&c->nodes, t->agent_id) : NULL;
    if (n == NULL || !n->is_draining) {
        return;
    }
    /* Prefer an app with volumes, because the others move away by themselves. */
    bool has_volumes = t->app != NULL && t->app->disk_count + t->app->externals.count > 0;
    if (n->staying_app == NULL || has_volumes) {
        n->staying_app = keep(c, t->app_id);
        n->staying_why = keep(c, t->waiting_for);
    }
}

void mst_cluster_explain_drains(struct mst_cluster *c)
{
    const struct mst_node *nodes = c->nodes.v;
    bool is_needed = false;
    for (size_t i = 0; i < c->nodes.count; i++) {
        is_needed = is_needed || nodes[i].is_draining;
    }
    if (is_needed) {
        (void)read_view(c, MU_Q_APP_TASKS, NULL, on_staying);
        (void)read_view(c, MU_Q_POD_INSTANCES, NULL, on_staying);
    }
}

void mst_cluster_read_tasks(struct mst_cluster *c, const struct plug_viewer *v)
{
    mst_cluster_read_nodes(c, v);
    /* These queries fail while the app scheduler loads its state. The answer then lacks
     * the members that only the app scheduler knows. */
    (void)read_view(c, MU_Q_APP_TASKS, NULL, on_app_task);
    (void)read_view(c, MU_Q_POD_INSTANCES, NULL, on_instance);
    index_sort(&c->app_tasks);
}

int mst_cluster_begin(struct mst_cluster *c, const struct plug_viewer *v)
{
    mst_cluster_read_nodes(c, v);
    /* Read the usage before the tasks, because mst_cluster_add_app_task() adds the usage
     * of each task to its app. */
    mst_cluster_add_usage(c);
    int rc = read_view(c, MU_Q_QUEUE, NULL, on_queued);
    return rc < 0 ? rc : read_view(c, MU_Q_DEPLOYMENTS, NULL, on_deployment);
}

int mst_cluster_complete(struct mst_cluster *c, const char *app_id)
{
    int rc = read_view(c, MU_Q_POD_INSTANCES, app_id, mst_cluster_add_app_task);
    /* The rows come in the order of the core. index_find() needs them sorted by id. */
    index_sort(&c->queued);
    index_sort(&c->deployments);
    index_sort(&c->crowds);
    return rc;
}

int mst_cluster_read(struct mst_cluster *c,
                     const struct plug_viewer *v,
                     const char *app_id)
{
    int rc = mst_cluster_begin(c, v);
    rc = rc < 0 ? rc : read_view(c, MU_Q_APP_TASKS, app_id, mst_cluster_add_app_task);
    int last = mst_cluster_complete(c, app_id);
    return rc < 0 ? rc : last;
}

void mst_cluster_release(struct mst_cluster *c)
{
    mu_strings_release(&c->texts);
    mst_room_release(&c->room);
    free(c->nodes.v);
    free(c->app_tasks.v);
    free(c->usages.v);
    free(c->queued.v);
    free(c->crowds.v);
    free(c->deployments.v);
}

const char *mst_cluster_host(const struct mst_cluster *c, const char *agent_id)
{
    const struct mst_node *n = mst_index_find(&c->nodes, agent_id);
    return n != NULL ? n->host : NULL;
}

static void take_newest_count(void *arg, const void *row)
{
    int64_t *count = arg;
    *count = *count < 0 ? ((const struct mu_app_row *)row)->app->instances : *count;
}

/* The row shows the number of hosts. Only the stored version says "suspended". */
static bool lacks_hosts(const struct mst_cluster *c, const struct mu_app *app)
{
    int64_t count = -1;
    if (app->every_host && app->instances == 0) {
        (void)plug_view(&c->viewer,
                        app->pod != NULL ? MU_Q_POD_VERSIONS : MU_Q_APP_VERSIONS, app->id,
                        take_newest_count, &count);
    }
    return count > 0;
}

void mst_cluster_facts(struct mst_cluster *c,
                       const struct mu_app_row *row,
                       struct mst_app_facts *out)
{
    *out = (struct mst_app_facts){
        .row = row,
        .queued = mst_index_find(&c->queued, row->app->id),
        .crowd = mst_index_find(&c->crowds, row->app->id),
        /* At most one deployment at a time changes an app. */
        .deployment = row->deployment_count > 0
                          ? mst_index_find(&c->deployments, row->deployments[0])
                          : NULL,
        .room = &c->room,
        .lacks_hosts = lacks_hosts(c, row->app),
        .now_ms = c->now_ms,
    };
}
