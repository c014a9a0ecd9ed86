/* See status.h.
 *
 * The core's views are read twice. The first pass counts, and collects one sentence for
 * each problem. The second pass writes the masters and the registries. */
#include "master/status.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include <muster/problems.h>
#include <muster/store.h>

#include "common/json_members.h"
#include "common/seats.h"
#include "master/exempt.h"
#include "master/leader.h"
#include "master/orphans.h"
#include "master/survey.h"
#include "requests/answers.h"
#include "verdict/words.h"
#include "volumes/list.h"

/* A sentence names at most this many apps. */
#define NAMES_MAX 3

/* The apps that have the same status. One sentence reports them together. */
struct trouble {
    uint32_t count;
    struct mu_buf names;
};

struct status_survey {
    struct mst_survey survey;
    double unusable_files, masters_without_key; /* two metrics */
    struct mst_exempt *exempt;
};

struct summary {
    struct plug_viewer viewer;
    struct mu_jw w; /* writes the problems */
    struct mst_cluster *cluster;
    uint32_t apps, wanted, running, deployments, tasks;
    struct trouble by_status[MST_SUSPENDED + 1];
    bool has_backups;            /* an app has the member `backup` */
    struct mst_array named_apps; /* the apps that the problems name */
};

static void problem(struct summary *s, const char *prefix, const char *text)
{
    struct mu_buf sentence;
    /* The text says what a component, such as an agent, waits for. Without a text, there
     * is no problem to report. */
    if (text == NULL || text[0] == '\0') {
        return;
    }
    mu_buf_init(&sentence, 32768);
    (void)mu_buf_printf(&sentence, "%s%s", prefix, text);
    mu_jw_string(&s->w, mu_buf_str(&sentence));
    mu_buf_release(&sentence);
}

static void add_name(struct trouble *t, const char *name)
{
    if (t->count++ < NAMES_MAX) {
        (void)mu_buf_printf(&t->names, t->count == 1 ? "%s" : ", %s", name);
    }
}

static void on_app(void *arg, const void *row)
{
    struct summary *s = arg;
    const struct mu_app_row *r = row;
    struct mst_app_facts facts;
    struct mu_buf why;
    mu_buf_init(&why, 16384);
    mst_cluster_facts(s->cluster, r, &facts);
    enum mst_status status = mst_app_verdict(&facts, &why);
    add_name(&s->by_status[status], r->app->id);
    if (s->by_status[status].count <= NAMES_MAX &&
        (status == MST_FAILING || status == MST_WAITING || status == MST_UNHEALTHY)) {
        mu_jw_string(&s->named_apps.w, r->app->id);
    }
    mu_buf_release(&why);
    s->apps++;
    s->has_backups = s->has_backups || r->app->backup_json != NULL;
    s->wanted += r->app->holds_only || status == MST_FINISHED ? 0 : r->app->instances;
    s->running += r->running;
}

static void app_problems(struct summary *s)
{
    /* The app statuses that count as problems, with the worst status first. All other
     * statuses are normal. */
    static const enum mst_status bad[] = {MST_FAILING, MST_WAITING, MST_UNHEALTHY};
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        struct trouble *t = &s->by_status[bad[i]];
        struct mu_buf text;
        if (t->count == 0) {
            continue;
        }
        mu_buf_init(&text, 8192);
        (void)mu_buf_printf(&text, "%" PRIu32 " %s %s: %s%s", t->count,
                            t->count == 1 ? "app is" : "apps are",
                            mst_status_name(bad[i]), mu_buf_str(&t->names),
                            t->count > NAMES_MAX ? ", ..." : "");
        problem(s, "", mu_buf_str(&text));
        mu_buf_release(&text);
    }
}

static void node_problems(struct summary *s)
{
    const struct mst_node_trouble *all = s->cluster->troubles.v;
    for (size_t i = 0; i < s->cluster->troubles.count; i++) {
        struct mu_buf prefix;
        mu_buf_init(&prefix, 1024);
        (void)mu_buf_printf(&prefix, "agent %s: %s", all[i].host,
                            all[i].waits ? "waits for " : "");
        problem(s, mu_buf_str(&prefix), all[i].text);
        mu_buf_release(&prefix);
    }
}

static void on_registry(void *arg, const void *row)
{
    const struct mu_registry_row *r = row;
    /* Apps work while only one of these stores waits, so that store is named. */
    problem(arg,
            strcmp(r->store, "jobs") == 0      ? "registry of jobs: "
            : strcmp(r->store, "plugins") == 0 ? "registry of plugins: "
                                               : "registry: ",
            r->waiting_for);
}

static void on_store_problem(void *arg, const char *text)
{
    problem(arg, "", text);
}

static void on_plugin_problem(void *arg, const char *text, bool is_blocking)
{
    (void)is_blocking; /* this master leads */
    problem(arg, "", text);
}

static void on_scheduler(void *arg, const void *row)
{
    const struct mu_scheduler_row *r = row;
    problem(arg, "the app scheduler waits for ", r->waiting_for);
}

static void on_unreachable(void *arg, const void *row)
{
    const struct mu_agent_row *a = row;
    add_name(arg, a->hostname);
}

static void on_master(void *arg, const void *row)
{
    struct summary *s = arg;
    const struct mu_master_row *r = row;
    problem(s, "the master waits for ", r->waiting_for);
    /* Unreachable agents are not in the view MU_Q_AGENTS, so node_problems() does not
     * report them. */
    if (r->agents_unreachable > 0) {
        struct trouble hosts = {0};
        struct mu_buf text;
        mu_buf_init(&hosts.names, 4096);
        mu_buf_init(&text, 8192);
        (void)plug_view(&s->viewer, MU_Q_UNREACHABLE_AGENTS, NULL, on_unreachable,
                        &hosts);
        (void)mu_buf_printf(
            &text,
            "%" PRIu32 " %s cannot be reached: %s%s. 'muster node remove HOST' removes a "
            "host that will not come back",
            r->agents_unreachable, r->agents_unreachable == 1 ? "agent" : "agents",
            mu_buf_str(&hosts.names), hosts.count > NAMES_MAX ? ", ..." : "");
        problem(s, "", mu_buf_str(&text));
        mu_buf_release(&hosts.names);
        mu_buf_release(&text);
    }
}

static void on_member(void *arg, const void *row)
{
    struct summary *s = arg;
    const struct mu_member_row *r = row;
    const struct mu_host *host = s->viewer.host;
    int64_t away_ms = host->wall_ms(host) - r->away_ms;
    struct mu_buf text;
    /* The owner of the seats names the masters that are away, and says what to do. */
    if (r->state != MU_MEMBER_AWAY || plug_seats_find(host) != NULL) {
        return;
    }
    mu_buf_init(&text, 1024);
    (void)mu_buf_printf(&text, "master %s:%" PRIu32 " has been away for ",
                        r->member->hostname, r->member->port);
    /* The clock may have been set back since the master went away. */
    mst_put_age(&text, away_ms > 0 ? (uint64_t)away_ms : 0);
    problem(s, "", mu_buf_str(&text));
    mu_buf_release(&text);
}

/* The process counts the files of credentials and rules that it could not read again. The
 * plugin `secrets` counts the masters that lack its key. */
static void on_metric(void *arg, const char *name, double value)
{
    struct status_survey *s = arg;
    if (strcmp(name, "access/unusable_files") == 0) {
        s->unusable_files = value;
    } else if (strcmp(name, "secrets/masters_without_key") == 0) {
        s->masters_without_key = value;
    }
}

static void metric_problems(struct summary *s, const struct status_survey *metrics)
{
    char text[200];
    double files = metrics->unusable_files, masters = metrics->masters_without_key;
    if (files > 0) {
        (void)snprintf(text, sizeof(text),
                       "the leader cannot use %.0f changed %s of passwords or rules, and "
                       "keeps the old settings: its log says why",
                       files, files > 1 ? "files" : "file");
        problem(s, "", text);
    }
    if (masters > 0) {
        (void)snprintf(text, sizeof(text),
                       "%.0f %s the key of the stored secrets: 'muster secret list' says "
                       "which",
                       masters, masters > 1 ? "masters lack" : "master lacks");
        problem(s, "", text);
    }
}

/* ---- members ---- */

static void write_member(struct mu_jw *w, const struct mu_member *l)
{
    plug_kv_optional(w, "id", l->id);
    plug_kv_optional(w, "hostname", l->hostname);
    plug_kv_optional(w, "ip", l->ip);
    mu_jw_kv_int(w, "port", l->port);
    mu_jw_kv_int(w, "marathon_port", l->app_port);
    plug_kv_version(w, "version", "build", l->version);
}

static void write_listed(void *arg, const void *row)
{
    static const char *const names[] = {
        [MU_MEMBER_LEADS] = "leading",
        [MU_MEMBER_STANDS_BY] = "standby",
        [MU_MEMBER_AWAY] = "away",
    };
    struct mu_jw *w = arg;
    const struct mu_member_row *r = row;
    mu_jw_object_begin(w);
    write_member(w, r->member);
    mu_jw_kv_string(w, "status", names[r->state]);
    mst_write_time(w, "since", r->away_ms);
    mu_jw_object_end(w);
}

static void write_leadership(void *arg, const void *row)
{
    struct mu_jw *w = arg;
    const struct mu_master_row *r = row;
    if (r->leader != NULL) {
        plug_kv_object(w, "leader");
        write_member(w, r->leader);
        mst_write_time(w, "since", r->elected_ms);
        mu_jw_object_end(w);
    }
    /* Masters pass requests on, so a client may not know which master has answered. */
    plug_kv_object(w, "this");
    plug_kv_optional(w, "id", r->id);
    plug_kv_optional(w, "hostname", r->hostname);
    plug_kv_optional(w, "ip", r->ip);
    mu_jw_kv_int(w, "port", r->port);
    mu_jw_kv_bool(w, "leads", r->leading);
    mst_write_time(w, "started", r->start_ms);
    mu_jw_object_end(w);
    plug_kv_object(w, "agents");
    mu_jw_kv_int(w, "active", r->agents_active);
    mu_jw_kv_int(w, "inactive", r->agents_inactive);
    mu_jw_kv_int(w, "unreachable", r->agents_unreachable);
    mu_jw_object_end(w);
}

static void write_registry(void *arg, const void *row)
{
    struct mu_jw *w = arg;
    const struct mu_registry_row *r = row;
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "store", r->store);
    mu_jw_kv_string(w, "plugin", r->plugin);
    plug_kv_optional(w, "why", r->waiting_for);
    if (r->details != NULL && r->details_len > 0) {
        mu_jw_key(w, "details");
        mu_jw_raw(w, r->details, r->details_len);
    }
    mu_jw_object_end(w);
}

static void on_process(void *arg, const void *row)
{
    const struct mu_process_row *r = row;
    plug_kv_version(arg, "version", "build", r->version);
}

static void count_tasks(void *arg, const void *row)
{
    struct summary *s = arg;
    s->tasks += (uint32_t)mst_cluster_tasks_of(s->cluster, row);
}

static void read_summary(struct summary *s, const struct status_survey *metrics)
{
    const struct plug_viewer *v = &s->viewer;
    mu_jw_array_begin(&s->w);
    /* These come first, because they may be the cause of the others. */
    void *instance;
    const struct mu_problem_calls *plugins =
        v->host->find_interface(v->host, MU_PROBLEMS_INTERFACE, &instance);
    if (plugins != NULL) {
        plugins->each(instance, on_plugin_problem, s);
        plugins->each_for(instance, v->principal, on_plugin_problem, s);
    }
    (void)plug_view(v, MU_Q_MASTER, NULL, on_master, s);
    (void)plug_view(v, MU_Q_MASTERS, NULL, on_member, s);
    (void)plug_view(v, MU_Q_REGISTRY, NULL, on_registry, s);
    const struct mu_store_calls *store =
        v->host->find_interface(v->host, MU_STORE_INTERFACE, &instance);
    if (store != NULL) {
        store->problems(instance, on_store_problem, s);
    }
    metric_problems(s, metrics);
    (void)plug_view(v, MU_Q_SCHEDULER, NULL, on_scheduler, s);
    node_problems(s);
    /* While the app scheduler loads, there are no apps to report. on_scheduler() has
     * already reported the loading as a problem. */
    if (mst_cluster_complete(s->cluster) == 0) {
        (void)plug_view(v, MU_Q_APPS, NULL, on_app, s);
        (void)plug_view(v, MU_Q_PODS, NULL, on_app, s);
        if (s->has_backups &&
            (store == NULL ||
             v->host->find_interface(v->host, "backups", &instance) == NULL)) {
            problem(s, "",
                    "apps have the member 'backup', but the leader makes no backups: "
                    "start it without --no-backups and --no-store");
        }
        s->deployments = (uint32_t)s->cluster->deployments.count;
    }
    (void)plug_view(v, MU_Q_FRAMEWORKS, NULL, count_tasks, s);
    app_problems(s);
    mst_write_orphan_problem(&s->w, v);
    mst_write_misplaced(&s->w, v, NULL);
    mst_exempt_write_problem(metrics->exempt, &s->w);
    mu_jw_array_end(&s->w);
}

static enum mst_progress answer(struct mst_survey *survey)
{
    struct mst *m = survey->m;
    struct mu_http_exchange *x = survey->x;
    struct summary s = {.viewer = survey->cluster.viewer, .cluster = &survey->cluster};
    struct mu_buf problems;
    struct mst_object o;
    mu_buf_init(&problems, (size_t)16 * 1024 * 1024);
    mu_jw_init(&s.w, &problems);
    mst_array_begin(&s.named_apps);
    for (size_t i = 0; i < sizeof(s.by_status) / sizeof(s.by_status[0]); i++) {
        mu_buf_init(&s.by_status[i].names, 4096);
    }
    /* This pass counts and collects the problems at the same time. The problems go to a
     * buffer of their own, because the counts come first in the answer. */
    read_summary(&s, (const struct status_survey *)survey);
    mst_object_begin(&o);
    (void)plug_view(&s.viewer, MU_Q_PROCESS, NULL, on_process, &o.w);
    (void)plug_view(&s.viewer, MU_Q_MASTER, NULL, write_leadership, &o.w);
    plug_kv_array(&o.w, "masters");
    (void)plug_view(&s.viewer, MU_Q_MASTERS, NULL, write_listed, &o.w);
    mu_jw_array_end(&o.w);
    plug_kv_array(&o.w, "registries");
    (void)plug_view(&s.viewer, MU_Q_REGISTRY, NULL, write_registry, &o.w);
    mu_jw_array_end(&o.w);
    mu_jw_kv_int(&o.w, "apps", s.apps);
    plug_kv_object(&o.w, "instances");
    mu_jw_kv_int(&o.w, "running", s.running);
    mu_jw_kv_int(&o.w, "wanted", s.wanted);
    mu_jw_object_end(&o.w);
    mu_jw_kv_int(&o.w, "tasks", s.tasks);
    mu_jw_kv_int(&o.w, "deployments", s.deployments);
    mst_exempt_write(((const struct status_survey *)survey)->exempt, &o.w);
    mst_array_write(&s.named_apps, &o.w, "problem_apps");
    mst_array_drop(&s.named_apps);
    mu_jw_key(&o.w, "problems");
    mu_jw_raw(&o.w, problems.data, problems.len);
    if (mu_buf_ok(&problems)) {
        mst_object_reply(&o, m, x);
    } else {
        /* The list of problems ends in the middle, so the answer is not valid JSON. */
        mst_object_drop(&o);
        mst_refuse(m, x, 500, MST_TOO_LONG);
    }
    for (size_t i = 0; i < sizeof(s.by_status) / sizeof(s.by_status[0]); i++) {
        mu_buf_release(&s.by_status[i].names);
    }
    mu_buf_release(&problems);
    return MST_ANSWERED;
}

/* Each job has metrics, so reading them is a step of its own. */
static enum mst_progress read_metrics(struct mst_survey *survey)
{
    survey->m->host->metrics_each(survey->m->host, on_metric, survey);
    survey->answer = answer;
    return MST_GOES_ON;
}

static void release_exempt(struct mst_survey *survey)
{
    mst_exempt_destroy(((struct status_survey *)survey)->exempt);
}

static enum mst_progress find_exempt(struct mst_survey *survey)
{
    struct status_survey *s = (struct status_survey *)survey;
    if (s->exempt == NULL) {
        s->exempt = mst_exempt_create(&survey->cluster.viewer);
        survey->release = release_exempt;
    }
    if (!mst_exempt_step(s->exempt)) {
        survey->answer = read_metrics;
    }
    return MST_GOES_ON;
}

void mst_on_status(void *arg,
                   struct mu_http_exchange *x,
                   const struct mu_http_request *req)
{
    (void)req;
    if (!mst_lead(arg, x, mst_on_status)) {
        return;
    }
    struct mst_survey *s =
        mst_survey_create(arg, x, mst_on_status, sizeof(struct status_survey));
    s->answer = find_exempt;
    mst_cluster_plan_nodes(&s->cluster);
    mst_cluster_plan_crowds(&s->cluster, NULL);
    mst_cluster_plan_counts(&s->cluster, NULL);
    mst_survey_run(s);
}
