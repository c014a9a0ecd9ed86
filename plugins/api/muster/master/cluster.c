/* See cluster.h. */
#include "master/cluster.h"

#include <stdlib.h>
#include <string.h>

#include "apps/app_borrows.h"
#include "apps/drained_host.h"
#include "apps/port_check.h"
#include "apps/task_key.h"
#include "kit/alloc.h"
#include "kit/list.h"
#include "master/tallies.h"
#include "master/task_row.h"
#include "rights/commands.h"
#include "views/absence.h"

/* The number of tasks in one step. */
#define ROWS_AT_ONCE 32u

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

static enum mst_absence absence_of_agent(const struct mu_agent_row *a, int64_t now_ms)
{
    if (a->unwell != NULL) {
        return MST_SHUT_DOWN;
    }
    if (plug_is_rejoining(a, now_ms)) {
        return MST_REJOINING;
    }
    if (a->registered_ms != 0 && a->unreachable_ms == 0 &&
        a->silence == MU_SILENCE_NONE) {
        return MST_JUST_LEFT;
    }
    return a->unreachable_ms != 0 || a->seems_dead || a->silence == MU_SILENCE_NO_ANSWER
               ? MST_SILENT
               : MST_UNHEARD;
}

static void on_lost_agent(void *arg, const void *row)
{
    struct mst_cluster *c = arg;
    const struct mu_agent_row *a = row;
    struct mst_lost_node *n = index_add(&c->lost, sizeof(*n));
    *n = (struct mst_lost_node){.id = keep(c, a->id),
                                .host = keep(c, a->hostname),
                                .ip = keep(c, a->ip),
                                .unreachable_ms = a->unreachable_ms,
                                .absence = absence_of_agent(a, c->now_ms),
                                .cpus_milli = mu_resources_scalar(a->total, "cpus"),
                                .mem_milli = mu_resources_scalar(a->total, "mem")};
}

const char *mst_node_waiting_for(const struct mu_agent_row *a)
{
    return a->connected && plug_is_away(a) ? "its host to respond" : a->waiting_for;
}

static void on_agent(void *arg, const void *row)
{
    struct mst_cluster *c = arg;
    const struct mu_agent_row *a = row;
    struct mst_node *n = index_add(&c->nodes, sizeof(*n));
    n->id = keep(c, a->id);
    n->host = keep(c, a->hostname);
    n->is_draining = a->connected && a->drain == MU_DRAINING;
    c->has_drains = c->has_drains || n->is_draining;
    c->has_shutdowns = c->has_shutdowns || a->unwell != NULL;
    bool is_away = plug_is_away(a);
    const char *waiting_for = mst_node_waiting_for(a);
    if (waiting_for != NULL) {
        *(struct mst_node_trouble *)index_add(
            &c->troubles, sizeof(struct mst_node_trouble)) = (struct mst_node_trouble){
            n->host, keep(c, waiting_for), is_away || a->drain == MU_DRAINING, is_away};
    }
    if (is_away) {
        on_lost_agent(c, a);
        c->away_count++;
        c->silent_count += a->connected;
    }
    /* The core's count includes tasks that are hidden from the user, so use it only if
     * the viewer sees all tasks. */
    n->tasks = c->viewer.sees_all ? (uint32_t)a->task_count : 0;
    if (plug_awaits_undrain(a) && c->room.drained_host == NULL) {
        c->room.drained_host = n->host;
    }
    /* An active agent that waits for something accepts no new tasks. */
    if (a->active && waiting_for == NULL) {
        mst_room_add(&c->room, a->hostname, a->total, a->used);
    } else if (waiting_for != NULL && !is_away && c->room.closed_host == NULL) {
        c->room.closed_host = n->host;
        c->room.closed_why = keep(c, waiting_for);
    }
}

struct crowd_search {
    const struct mst_cluster *c;
    struct mst_crowd *found;
};

static void find_crowd(void *arg, const void *row)
{
    struct crowd_search *s = arg;
    s->found = index_find(&s->c->crowds, ((const struct mu_app_task_row *)row)->app_id);
}

/* Return NULL if the task belongs to no app of this snapshot. A report may still name a
 * task that has ended, so the app's id in the task's id is not enough. */
static struct mst_crowd *crowd_of(const struct mst_cluster *c, const char *task_id)
{
    const struct mu_core *core = c->viewer.core;
    struct crowd_search s = {.c = c};
    struct plug_task_key key;
    if (c->crowds.count > 0 &&
        core->query(core, MU_Q_APP_TASKS, plug_task_key(task_id, &key), find_crowd, &s) ==
            0) {
        (void)core->query(core, MU_Q_POD_INSTANCES, key.s, find_crowd, &s);
    }
    return s.found;
}

static void add_limit(int64_t *sum, int64_t limit)
{
    *sum = *sum == MU_UNLIMITED || limit <= 0 ? MU_UNLIMITED : *sum + limit;
}

/* Without `resourceLimits`, `mem` is a limit, but `cpus` is only a weight. */
static void add_limits(struct mu_limits *sum, const struct mu_app *app)
{
    int64_t mem_milli =
        app->limits.mem_milli != 0 ? app->limits.mem_milli : app->mem_milli;
    add_limit(&sum->cpus_milli, app->limits.cpus_milli);
    /* The containers of a pod have separate limits. */
    add_limit(&sum->mem_milli, app->pod != NULL ? MU_UNLIMITED : mem_milli);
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
    if (mst_cluster_is_away(c, u->agent_id)) {
        return; /* the last sample says nothing about the present */
    }
    const struct mu_usage_sample *last = &u->samples[u->sample_count - 1];
    if (n != NULL) {
        n->is_measured = true;
        n->used_cpus_milli += last->cpu_milli;
        n->used_mem_bytes += last->mem_bytes;
    }
    struct mst_crowd *crowd = crowd_of(c, u->task_id);
    if (crowd != NULL) {
        crowd->is_measured = true;
        crowd->used_cpus_milli += last->cpu_milli;
        crowd->used_mem_bytes += last->mem_bytes;
    }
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
        .wait = d->wait,
        .awaited_app = keep(c, d->awaited_app),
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

static void count_unknown(struct mst_cluster *c,
                          struct mst_crowd *crowd,
                          const struct mu_app_task_row *t)
{
    if (crowd->away.count == 0) {
        const struct mst_lost_node *lost =
            t->agent_id != NULL ? index_find(&c->lost, t->agent_id) : NULL;
        crowd->absence = lost != NULL                      ? lost->absence
                         : t->state == MU_TASK_UNREACHABLE ? MST_SILENT
                                                           : MST_UNHEARD;
    }
    exemplify(c, &crowd->away, t, NULL);
    crowd->doubted.staged += t->state == MU_TASK_STAGING || t->state == MU_TASK_STARTING;
    if (t->state == MU_TASK_RUNNING) {
        crowd->doubted.running++;
        crowd->doubted.healthy += t->has_healthy && t->healthy;
        crowd->doubted.unhealthy += t->has_healthy && !t->healthy;
    }
}

static void count_closed(struct mst_cluster *c,
                         struct mst_crowd *crowd,
                         const struct mu_app_task_row *t)
{
    char text[sizeof(PLUG_CLOSED_PORT_FORMAT "65535")];
    (void)snprintf(text, sizeof(text), PLUG_CLOSED_PORT_FORMAT, t->closed_port);
    exemplify(c, &crowd->closed, t, text);
    if (mst_judge_port(t, c->now_ms) == MST_PORT_REFUSING &&
        (!t->has_healthy || t->healthy)) {
        crowd->refusing.all++;
        crowd->refusing.healthy += t->has_healthy;
    }
}

static void count_task(struct mst_cluster *c,
                       struct mst_crowd *crowd,
                       const struct mu_app_task_row *t)
{
    if (mst_can_be_unknown(t->state) &&
        (t->is_unknown || mst_cluster_is_away(c, t->agent_id))) {
        count_unknown(c, crowd, t);
        return;
    }
    switch (t->state) {
    case MU_TASK_STAGING:
    case MU_TASK_STARTING:
        exemplify(c, &crowd->starting, t, mst_start_activity(t));
        break;
    case MU_TASK_UNREACHABLE:
        /* The verdict about an app names one of these tasks and its host, and the number
         * of the others. */
        count_unknown(c, crowd, t);
        break;
    case MU_TASK_KILLING:
        crowd->ending++;
        break;
    case MU_TASK_RUNNING:
        crowd->running++;
        crowd->serving += mst_may_serve(t);
        crowd->stopping += t->is_stopping;
        crowd->undecided += t->role_check == MU_ROLE_CHECK_UNKNOWN;
        crowd->just_started += c->now_ms - t->started_ms < MST_JUST_STARTED_MS;
        if (mst_failed_check(t) != NULL) {
            exemplify(c, &crowd->sick, t, mst_failed_check(t));
        } else if (mst_first_check(t) != NULL) {
            exemplify(c, &crowd->unchecked, t, mst_first_check(t));
        } else if (t->closed_port != 0) {
            count_closed(c, crowd, t);
        }
        break;
    default:
        break;
    }
}

static void on_app_task(void *arg, const void *row)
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
    /* The proxies of other hosts also check an instance whose agent is away. */
    if (t->role_check == MU_ROLE_CHECK_PASSES) {
        exemplify(c, &crowd->primaries, t, NULL);
    }
    crowd->standbys += t->role_check == MU_ROLE_CHECK_FAILS;
    const struct mst_lost_node *lost =
        t->agent_id != NULL ? index_find(&c->lost, t->agent_id) : NULL;
    crowd->lost_host = lost != NULL ? lost->host : crowd->lost_host;
    if (t->app != NULL) {
        /* During an upgrade, the tasks of an app can have different definitions. So take
         * the resources from each task's own definition. */
        crowd->cpus_milli += t->app->cpus_milli;
        crowd->mem_milli += t->app->mem_milli;
        add_limits(&crowd->limits, t->app);
        if (t->state == MU_TASK_RUNNING && !t->is_unknown &&
            (crowd->oldest_config_ms == 0 ||
             t->app->last_config_ms < crowd->oldest_config_ms)) {
            crowd->oldest_config_ms = t->app->last_config_ms;
        }
    }
    if (t->started_ms > crowd->started_ms) {
        crowd->started_ms = t->started_ms;
    }
}

struct framework_count {
    const char *id;
    size_t tasks;
};

static void on_counted_task(void *arg, const void *row)
{
    struct mst_cluster *c = arg;
    const struct mu_task_row *t = row;
    /* The master also remembers tasks that have ended. These tasks use no resources of
     * their agent. */
    if (t->completed) {
        return;
    }
    struct mst_node *n = index_find(&c->nodes, t->info->agent_id.s);
    if (n != NULL) {
        n->tasks++;
    }
    /* The tasks arrive framework by framework. */
    struct framework_count *f =
        c->frameworks.count > 0
            ? (struct framework_count *)c->frameworks.v + c->frameworks.count - 1
            : NULL;
    if (f == NULL || strcmp(f->id, t->info->framework_id.s) != 0) {
        f = index_add(&c->frameworks, sizeof(*f));
        f->id = keep(c, t->info->framework_id.s);
    }
    f->tasks++;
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
    bool has_volumes =
        t->app != NULL &&
        t->app->disk_count + t->app->borrows.count + t->app->externals.count > 0;
    if (n->staying_app == NULL || has_volumes) {
        n->staying_app = keep(c, t->app_id);
        n->staying_why = keep(c, t->waiting_for);
    }
}

/* ---- plans ---- */

struct pass {
    const char *key; /* in c->texts */
    uint32_t type;
    mu_row_cb cb;
    void *arg;
};

static void add_pass(struct mst_cluster *c, struct pass p)
{
    *(struct pass *)index_add(&c->passes, sizeof(p)) = p;
}

struct task_plan {
    struct mst_cluster *c;
    struct pass pass;
};

static void plan_framework(void *arg, const void *row)
{
    struct task_plan *p = arg;
    p->pass.key = keep(p->c, ((const struct mu_framework_row *)row)->id);
    add_pass(p->c, p->pass);
}

void mst_cluster_plan(
    struct mst_cluster *c, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    struct task_plan p = {c, {keep(c, key), type, cb, arg}};
    /* The core reads tasks in parts only for one framework. */
    if (type == MU_Q_TASKS && key == NULL) {
        (void)plug_view(&c->viewer, MU_Q_FRAMEWORKS, NULL, plan_framework, &p);
    } else {
        add_pass(c, p.pass);
    }
}

void mst_cluster_plan_nodes(struct mst_cluster *c)
{
    mst_cluster_plan(c, MU_Q_AGENTS, NULL, on_agent, c);
}

void mst_cluster_plan_unreachable(struct mst_cluster *c)
{
    mst_cluster_plan(c, MU_Q_UNREACHABLE_AGENTS, NULL, on_lost_agent, c);
}

void mst_cluster_plan_crowds(struct mst_cluster *c, const char *app_id)
{
    mst_cluster_plan(c, MU_Q_APP_TASKS, app_id, on_app_task, c);
    mst_cluster_plan(c, MU_Q_POD_INSTANCES, app_id, on_app_task, c);
}

static void note_missing_agents(void *are_missing, const void *row)
{
    const struct mu_master_row *r = row;
    *(bool *)are_missing =
        r->waiting_for != NULL || r->agents_inactive + r->agents_unreachable > 0;
}

void mst_cluster_plan_unreported(struct mst_cluster *c,
                                 const char *app_id,
                                 mu_row_cb cb,
                                 void *arg)
{
    bool are_missing = false;
    (void)plug_view(&c->viewer, MU_Q_MASTER, NULL, note_missing_agents, &are_missing);
    if (are_missing) {
        mst_cluster_plan(c, MU_Q_APP_TASKS, app_id, cb, arg);
        mst_cluster_plan(c, MU_Q_POD_INSTANCES, app_id, cb, arg);
    }
}

void mst_cluster_plan_usage(struct mst_cluster *c)
{
    mst_cluster_plan(c, MU_Q_USAGE, NULL, on_usage, c);
}

void mst_cluster_plan_counts(struct mst_cluster *c, const char *framework_id)
{
    /* The core's counts are right for a viewer who sees all tasks. */
    if (!c->viewer.sees_all) {
        mst_cluster_plan(c, MU_Q_TASKS, framework_id, on_counted_task, c);
    }
}

void mst_cluster_plan_drains(struct mst_cluster *c)
{
    mst_cluster_plan(c, MU_Q_APP_TASKS, NULL, on_staying, c);
    mst_cluster_plan(c, MU_Q_POD_INSTANCES, NULL, on_staying, c);
}

/* Returns the same as plug_read_next(). */
static int read_part(struct mst_cluster *c, const struct pass *p)
{
    const struct mu_core *core = c->viewer.core;
    /* Query the usage without the viewer, because the sum for an agent must include
     * hidden tasks. This reveals nothing about a hidden task, because only visible apps
     * have a crowd. Usage is missing until the agents have reported it. */
    if (p->type == MU_Q_USAGE) {
        const struct mst_node *nodes = c->nodes.v;
        if (c->next_node < c->nodes.count) {
            (void)core->query(core, p->type, nodes[c->next_node++].id, p->cb, p->arg);
        }
        return c->next_node < c->nodes.count;
    }
    if (p->cb == on_staying && !c->has_drains) {
        return 0;
    }
    if (c->reader == NULL) {
        c->reader = plug_read_begin(&c->viewer, p->type, p->key);
    }
    return plug_read_next(c->reader, ROWS_AT_ONCE, p->cb, p->arg);
}

bool mst_cluster_step(struct mst_cluster *c)
{
    if (c->next_pass == c->passes.count) {
        return false;
    }
    const struct pass p = ((const struct pass *)c->passes.v)[c->next_pass];
    int rc = read_part(c, &p);
    if (rc == 1) {
        return true;
    }
    plug_read_end(c->reader);
    c->reader = NULL;
    c->next_pass++;
    if (rc < 0 && c->status == 0 && p.type < MU_Q_MASTER) {
        c->status = rc;
    }
    /* The rows come in the order of the core. index_find() needs them sorted by id. */
    if (p.cb == on_agent) {
        c->room.is_unknown = rc < 0;
        index_sort(&c->nodes);
        index_sort(&c->lost);
    }
    if (p.cb == on_app_task) {
        index_sort(&c->crowds);
    }
    if (c->next_pass == c->passes.count) {
        index_sort(&c->frameworks);
    }
    return true;
}

/* ---- the whole ---- */

void mst_cluster_init(struct mst_cluster *c, const struct plug_viewer *v)
{
    /* The passes need the time too, for the age of a task. */
    *c = (struct mst_cluster){.viewer = *v, .now_ms = v->host->wall_ms(v->host)};
}

int mst_cluster_complete(struct mst_cluster *c)
{
    c->now_ms = c->viewer.host->wall_ms(c->viewer.host);
    int rc = c->status;
    rc = rc < 0 ? rc : plug_view(&c->viewer, MU_Q_QUEUE, NULL, on_queued, c);
    rc = rc < 0 ? rc : plug_view(&c->viewer, MU_Q_DEPLOYMENTS, NULL, on_deployment, c);
    index_sort(&c->queued);
    index_sort(&c->deployments);
    return rc < 0 ? rc : 0;
}

void mst_cluster_release(struct mst_cluster *c)
{
    plug_read_end(c->reader);
    mu_strings_release(&c->texts);
    mst_room_release(&c->room);
    free(c->nodes.v);
    free(c->troubles.v);
    free(c->lost.v);
    free(c->frameworks.v);
    free(c->queued.v);
    free(c->crowds.v);
    free(c->deployments.v);
    free(c->passes.v);
}

size_t mst_cluster_tasks_of(const struct mst_cluster *c, const struct mu_framework_row *f)
{
    const struct framework_count *count = index_find(&c->frameworks, f->id);
    return c->viewer.sees_all ? f->task_count : count != NULL ? count->tasks : 0;
}

const char *mst_cluster_host(const struct mst_cluster *c, const char *agent_id)
{
    const struct mst_node *n = mst_index_find(&c->nodes, agent_id);
    return n != NULL ? n->host : NULL;
}

bool mst_cluster_is_away(const struct mst_cluster *c, const char *agent_id)
{
    return agent_id != NULL && index_find(&c->lost, agent_id) != NULL;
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

struct home_search {
    struct mst_cluster *c;
    struct mst_stranded found;
};

static bool has_node_named(const struct mst_cluster *c, const char *host)
{
    const struct mst_node *nodes = c->nodes.v;
    for (size_t i = 0; i < c->nodes.count; i++) {
        if (strcmp(nodes[i].host, host) == 0) {
            return true;
        }
    }
    return false;
}

static void note_stranded(void *arg, const void *row)
{
    struct home_search *s = arg;
    const struct mu_home_row *h = row;
    const struct mst_lost_node *lost = index_find(&s->c->lost, h->agent_id);
    bool is_present =
        lost == NULL && !h->is_lost &&
        (s->c->room.is_unknown || index_find(&s->c->nodes, h->agent_id) != NULL);
    if (s->found.host != NULL || is_present || !h->is_wanted || h->volume_count == 0) {
        return;
    }
    /* The master forgets an agent when its host is reinstalled. */
    bool is_gone = h->is_lost || (lost == NULL && has_node_named(s->c, h->host));
    s->found = (struct mst_stranded){.host = keep(s->c, h->host),
                                     .owner = keep(s->c, h->app_id),
                                     .number = h->number,
                                     .absence = is_gone        ? MST_REMOVED
                                                : lost != NULL ? lost->absence
                                                               : MST_SILENT};
}

static struct mst_stranded find_stranded(struct mst_cluster *c, const struct mu_app *app)
{
    struct home_search s = {.c = c};
    if (app->disk_count > 0) {
        (void)plug_view(&c->viewer, MU_Q_HOMES, app->id, note_stranded, &s);
    }
    for (size_t i = 0; i < app->borrows.count && s.found.host == NULL; i++) {
        const struct plug_borrow borrow = plug_borrow_at(app, i);
        (void)plug_view(&c->viewer, MU_Q_HOMES, borrow.lender, note_stranded, &s);
    }
    return s.found;
}

/* The crowd was read some turns before the row, so it may have more tasks. */
static void take_off(uint32_t *count, uint32_t doubted)
{
    *count -= doubted < *count ? doubted : *count;
}

static void correct_counts(struct mu_app_row *row, const struct mst_crowd *crowd)
{
    take_off(&row->staged, crowd->doubted.staged);
    take_off(&row->running, crowd->doubted.running);
    take_off(&row->healthy, crowd->doubted.healthy);
    take_off(&row->unhealthy, crowd->doubted.unhealthy);
    take_off(&row->healthy, crowd->refusing.healthy);
    uint32_t well = row->running;
    take_off(&well, row->unhealthy);
    row->unhealthy += crowd->refusing.all < well ? crowd->refusing.all : well;
}

void mst_cluster_facts(struct mst_cluster *c,
                       const struct mu_app_row *row,
                       struct mst_app_facts *out)
{
    *out = (struct mst_app_facts){
        .hides_command = !plug_sees_app_commands(&c->viewer, row->app),
        .row = &out->own_row,
        .own_row = *row,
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
    if (out->crowd != NULL) {
        correct_counts(&out->own_row, out->crowd);
    }
    if (out->row->running == 0 && row->app->instances > 0) {
        out->stranded = find_stranded(c, row->app);
    }
    mst_tallies_judge(c->tallies, out);
}
