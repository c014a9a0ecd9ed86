/* See metrics.h.
 *
 * Prometheus wants all samples of one metric together. So the rows are read once, and
 * then written once for each metric. Reading and writing are done a little at a time
 * (kit/pieces.h), because a cluster can have 100,000 tasks. */
#include "master/metrics.h"

#include <stdlib.h>

#include "kit/alloc.h"
#include "kit/leadership.h"
#include "kit/pieces.h"
#include "master/cluster.h"
#include "views/absence.h"
#include "views/prometheus.h"

#define BODY_MAX ((size_t)256 * 1024 * 1024)

struct gauge {
    const char *name, *help;
};

enum {
    APP_INSTANCES,
    APP_RUNNING,
    APP_STAGED,
    APP_HEALTHY,
    APP_UNHEALTHY,
    APP_UNKNOWN,
    APP_CPUS,
    APP_MEM,
    APP_SYMPTOMS, /* in the order of enum mst_symptom */
    /* this and later values need a measurement */
    APP_MEASURED = APP_SYMPTOMS + MST_SYMPTOMS,
    APP_CPUS_USED = APP_MEASURED,
    APP_MEM_USED,
    APP_GAUGES
};
static const struct gauge of_apps[APP_GAUGES] = {
    [APP_INSTANCES] = {"muster_app_instances", "Instances that the app wants."},
    [APP_RUNNING] = {"muster_app_tasks_running", "Tasks that run."},
    [APP_STAGED] = {"muster_app_tasks_staged", "Tasks that are about to start."},
    [APP_HEALTHY] = {"muster_app_tasks_healthy", "Tasks whose health checks pass."},
    [APP_UNHEALTHY] = {"muster_app_tasks_unhealthy",
                       "Tasks with a failing health check or a closed port."},
    [APP_UNKNOWN] = {"muster_app_tasks_unknown", "Tasks whose host gives no news."},
    [APP_CPUS] = {"muster_app_cpus_reserved", "Cores reserved for the app's tasks."},
    [APP_MEM] = {"muster_app_mem_reserved_bytes", "Memory reserved for its tasks."},
    [APP_SYMPTOMS] = {"muster_app_out_of_memory",
                      "1 after recent kills for lack of memory."},
    {"muster_app_crashing", "1 while the app's tasks crash again and again."},
    {"muster_app_failing_requests", "1 while many requests to the app fail."},
    [APP_CPUS_USED] = {"muster_app_cpus_used", "Cores that the app's tasks use."},
    [APP_MEM_USED] = {"muster_app_mem_used_bytes", "Memory that the app's tasks use."},
};

enum {
    AGENT_ACTIVE,
    AGENT_TASKS,
    AGENT_CPUS,
    AGENT_MEM,
    AGENT_CPUS_RESERVED,
    AGENT_MEM_RESERVED,
    AGENT_MEASURED,
    AGENT_CPUS_USED = AGENT_MEASURED,
    AGENT_MEM_USED,
    AGENT_GAUGES
};
static const struct gauge of_agents[AGENT_GAUGES] = {
    [AGENT_ACTIVE] = {"muster_agent_active",
                      "1 if the agent is connected and not deactivated."},
    [AGENT_TASKS] = {"muster_agent_tasks", "Tasks on the agent that have not ended."},
    [AGENT_CPUS] = {"muster_agent_cpus_total", "Cores that the agent offers."},
    [AGENT_MEM] = {"muster_agent_mem_total_bytes", "Memory that the agent offers."},
    [AGENT_CPUS_RESERVED] = {"muster_agent_cpus_reserved", "Cores reserved for tasks."},
    [AGENT_MEM_RESERVED] = {"muster_agent_mem_reserved_bytes",
                            "Memory reserved for tasks."},
    [AGENT_CPUS_USED] = {"muster_agent_cpus_used", "Cores that the agent's tasks use."},
    [AGENT_MEM_USED] = {"muster_agent_mem_used_bytes",
                        "Memory that the agent's tasks use."},
};

#define GAUGES_MAX 16

struct row {
    char *id, *host; /* host: NULL for apps */
    size_t count;    /* the number of known values */
    double values[GAUGES_MAX];
};

struct rows {
    struct mst_cluster cluster;
    struct row *v;
    size_t count, cap;
};

static struct row *add_row(struct rows *rows, const char *id)
{
    rows->v = plug_grow(rows->v, rows->count, &rows->cap, sizeof(*rows->v));
    struct row *row = &rows->v[rows->count++];
    *row = (struct row){.id = plug_strdup(id)};
    return row;
}

static double bytes_of(int64_t mib_milli)
{
    return (double)mib_milli * 1048.576;
}

static void on_app(void *arg, const void *data)
{
    struct rows *rows = arg;
    const struct mu_app_row *app = data;
    struct mst_app_facts facts;
    mst_cluster_facts(&rows->cluster, app, &facts);
    const struct mst_crowd *crowd = facts.crowd;
    struct row *row = add_row(rows, app->app->id);
    /* Leave out usage that was not measured. A zero would look like an idle app. */
    row->count = crowd != NULL && crowd->is_measured ? APP_GAUGES : APP_MEASURED;
    /* An alert compares this number with the instances that run. */
    bool has_finished = app->last_failure != NULL &&
                        app->last_failure->state == MU_TASK_FINISHED &&
                        app->running + app->staged == 0;
    row->values[APP_INSTANCES] =
        app->app->holds_only || has_finished ? 0 : app->app->instances;
    row->values[APP_RUNNING] = facts.row->running;
    row->values[APP_STAGED] = facts.row->staged;
    row->values[APP_HEALTHY] = facts.row->healthy;
    row->values[APP_UNHEALTHY] = facts.row->unhealthy;
    row->values[APP_UNKNOWN] = mst_unknown_count(&facts);
    for (size_t i = 0; i < MST_SYMPTOMS; i++) {
        row->values[APP_SYMPTOMS + i] = !has_finished && facts.symptoms.counts[i] > 0;
    }
    if (facts.symptoms.outage.bad > 0) {
        row->values[APP_SYMPTOMS + MST_FAILING_REQUESTS] = 1;
    }
    if (crowd != NULL) {
        row->values[APP_CPUS] = (double)crowd->cpus_milli / 1000;
        row->values[APP_MEM] = bytes_of(crowd->mem_milli);
        row->values[APP_CPUS_USED] = (double)crowd->used_cpus_milli / 1000;
        row->values[APP_MEM_USED] = (double)crowd->used_mem_bytes;
    }
}

static void on_agent(void *arg, const void *data)
{
    struct rows *rows = arg;
    const struct mu_agent_row *agent = data;
    const struct mst_node *node = mst_index_find(&rows->cluster.nodes, agent->id);
    struct row *row = add_row(rows, agent->id);
    /* An agent's id means nothing to people, so the samples also carry the name of the
     * host. */
    row->host = plug_strdup(agent->hostname);
    row->count = node != NULL && node->is_measured ? AGENT_GAUGES : AGENT_MEASURED;
    row->values[AGENT_ACTIVE] = agent->active && !plug_is_away(agent);
    row->values[AGENT_CPUS] = (double)mu_resources_scalar(agent->total, "cpus") / 1000;
    row->values[AGENT_MEM] = bytes_of(mu_resources_scalar(agent->total, "mem"));
    row->values[AGENT_CPUS_RESERVED] =
        (double)mu_resources_scalar(agent->used, "cpus") / 1000;
    row->values[AGENT_MEM_RESERVED] = bytes_of(mu_resources_scalar(agent->used, "mem"));
    if (node != NULL) {
        row->values[AGENT_TASKS] = node->tasks;
        row->values[AGENT_CPUS_USED] = (double)node->used_cpus_milli / 1000;
        row->values[AGENT_MEM_USED] = (double)node->used_mem_bytes;
    }
}

static void release_rows(struct rows *rows)
{
    for (size_t i = 0; i < rows->count; i++) {
        free(rows->v[i].id);
        free(rows->v[i].host);
    }
    free(rows->v);
    rows->v = NULL;
    rows->count = rows->cap = 0;
}

static void write_gauge(struct mu_buf *out,
                        const struct rows *rows,
                        const char *label,
                        const struct gauge *gauges,
                        size_t g)
{
    if (rows->count > 0) {
        plug_prom_gauge(out, gauges[g].name, gauges[g].help);
    }
    for (size_t i = 0; i < rows->count; i++) {
        const struct row *row = &rows->v[i];
        const struct plug_prom_label labels[] = {{label, row->id},
                                                 {"hostname", row->host}};
        /* The measured values are the last values of a row. Without a measurement,
         * row->count excludes them. */
        if (g < row->count) {
            plug_prom_sample(out, gauges[g].name, labels, row->host != NULL ? 2 : 1,
                             row->values[g]);
        }
    }
}

/* ---- the steps of an answer ---- */

enum step { STEP_HOST, STEP_TASKS, STEP_APPS, STEP_AGENTS, STEP_END };

struct answer {
    struct plug_pieces pieces;
    struct plug_viewer viewer;
    struct plug_leadership leadership;
    enum step step;
    struct plug_prom *of_host;
    struct rows rows; /* first the apps, then the agents */
    size_t gauge;     /* the next gauge to write */
};

static void destroy(struct plug_pieces *p)
{
    struct answer *a = (struct answer *)p;
    release_rows(&a->rows);
    mst_cluster_release(&a->rows.cluster);
    plug_prom_close(a->of_host);
    plug_pieces_release(p);
    free(a);
}

static void on_master(void *arg, const void *row)
{
    *(bool *)arg = ((const struct mu_master_row *)row)->leading;
}

static enum step write_host(struct answer *a)
{
    bool leads = false;
    if (plug_prom_write(a->of_host, &a->pieces.out)) {
        return STEP_HOST;
    }
    (void)plug_view(&a->viewer, MU_Q_MASTER, NULL, on_master, &leads);
    /* Prometheus reads every master. If every master reported the apps and agents, sums
     * would count them several times. */
    if (!leads) {
        return STEP_END;
    }
    mst_cluster_plan_nodes(&a->rows.cluster);
    mst_cluster_plan_crowds(&a->rows.cluster, NULL);
    mst_cluster_plan_usage(&a->rows.cluster);
    mst_cluster_plan_counts(&a->rows.cluster, NULL);
    return STEP_TASKS;
}

static enum step read_tasks(struct answer *a)
{
    if (mst_cluster_step(&a->rows.cluster)) {
        return STEP_TASKS;
    }
    /* While the app scheduler loads its state, the queries fail, and the answer has no
     * apps. */
    if (mst_cluster_complete(&a->rows.cluster) == 0) {
        (void)plug_view(&a->viewer, MU_Q_APPS, NULL, on_app, &a->rows);
    }
    return STEP_APPS;
}

static enum step write_apps(struct answer *a)
{
    if (a->gauge < APP_GAUGES) {
        write_gauge(&a->pieces.out, &a->rows, "app", of_apps, a->gauge++);
        return STEP_APPS;
    }
    a->gauge = 0;
    release_rows(&a->rows);
    mst_cluster_plan(&a->rows.cluster, MU_Q_AGENTS, NULL, on_agent, &a->rows);
    return STEP_AGENTS;
}

static enum step write_agents(struct answer *a)
{
    if (mst_cluster_step(&a->rows.cluster)) {
        return STEP_AGENTS;
    }
    write_gauge(&a->pieces.out, &a->rows, "agent", of_agents, a->gauge++);
    return a->gauge < AGENT_GAUGES ? STEP_AGENTS : STEP_END;
}

static int write_some(struct plug_pieces *p)
{
    static enum step (*const steps[])(struct answer * a) = {[STEP_HOST] = write_host,
                                                            [STEP_TASKS] = read_tasks,
                                                            [STEP_APPS] = write_apps,

                                                            [STEP_AGENTS] = write_agents};
    struct answer *a = (struct answer *)p;
    int rc = plug_leadership_check(&a->leadership, a->viewer.core);
    if (rc < 0) {
        return rc;
    }
    a->step = steps[a->step](a);
    return a->step != STEP_END;
}

void mst_on_master_metrics(void *arg,
                           struct mu_http_exchange *x,
                           const struct mu_http_request *req)
{
    static const struct mu_http_header type = {"Content-Type", PLUG_PROMETHEUS_TYPE};
    struct mst *m = arg;
    struct answer *a = PLUG_NEW(struct answer);
    plug_pieces_init(&a->pieces, m->host, x, BODY_MAX);
    a->pieces.write = write_some;
    a->pieces.destroy = destroy;
    mst_viewer_init(m, req, &a->viewer);
    mst_cluster_init(&a->rows.cluster, &a->viewer);
    a->rows.cluster.tallies = m->tallies;
    plug_leadership_note(&a->leadership, a->viewer.core);
    a->of_host = plug_prom_open(&a->viewer);
    if (plug_pieces_fill(&a->pieces) == 1) {
        plug_pieces_send(&a->pieces, &m->long_answers, &type, 1);
        return;
    }
    plug_prom_reply(m->host, x, &a->pieces.out);
    destroy(&a->pieces);
}
