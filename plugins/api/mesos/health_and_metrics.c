/* See health_and_metrics.h. */
#include "health_and_metrics.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "answers.h"
#include "kit/alloc.h"
#include "objects.h"
#include "query.h"

static void take_unwell(void *arg, const void *row)
{
    const struct mu_process_row *process = row;
    if (process->unwell != NULL) {
        (void)mu_buf_puts(arg, process->unwell);
    }
}

static void take_unwell_agent(void *arg, const void *row)
{
    const struct mu_agent_row *agent = row;
    if (agent->unwell != NULL) {
        (void)mu_buf_puts(arg, agent->unwell);
    }
}

static void take_unregistered_agent(void *arg, const void *row)
{
    const struct mu_agent_row *agent = row;
    if (!agent->active) {
        (void)mu_buf_puts(arg, "the agent has not registered with a master");
    }
}

/* Answer 200 if this process can serve clients: a leader that has read the registry, or
 * a standby that knows the leader. Otherwise answer 503 with the reason. An agent without
 * a master answers 200, because its tasks continue to run. An agent answers 503 if it
 * cannot accept new tasks. With ?registered, it answers 503 while it has no master. */
void mso_on_health(void *arg,
                   struct mu_http_exchange *x,
                   const struct mu_http_request *req)
{
    const struct mso_route *r = arg;
    struct mu_buf unwell; /* empty if the process is healthy */
    mu_buf_init(&unwell, 8192);
    (void)r->mso->core->query(r->mso->core, r->is_agent ? MU_Q_LOCAL_AGENT : MU_Q_PROCESS,
                              NULL, r->is_agent ? take_unwell_agent : take_unwell,
                              &unwell);
    if (unwell.len == 0 && r->is_agent && strcmp(req->query, "registered") == 0) {
        (void)r->mso->core->query(r->mso->core, MU_Q_LOCAL_AGENT, NULL,
                                  take_unregistered_agent, &unwell);
    }
    if (unwell.len == 0) {
        /* As in Mesos, the body is empty. */
        r->mso->host->http_reply(x, 200, NULL, 0, NULL, 0);
    } else {
        mso_reply_text(r->mso, x, 503, mu_buf_str(&unwell));
    }
    mu_buf_release(&unwell);
}

void mso_on_version(void *arg,
                    struct mu_http_exchange *x,
                    const struct mu_http_request *req)
{
    (void)req;
    const struct mso_route *r = arg;
    struct mso_object o;
    mso_object_begin(&o);
    mso_write_build(r->mso->core, &o.w);
    mso_object_reply(&o, r->mso, x);
}

void mso_on_flags(void *arg,
                  struct mu_http_exchange *x,
                  const struct mu_http_request *req)
{
    const struct mso_route *r = arg;
    struct plug_viewer viewer;
    struct mso_object o;
    mso_viewer_init(r, req, &viewer);
    mso_object_begin(&o);
    mso_write_flags(&viewer, &o.w);
    mso_object_reply(&o, r->mso, x);
}

static void write_number(void *arg, const char *name, double value)
{
    struct mu_jw *w = arg;
    mu_jw_key(w, name);
    mu_jw_double(w, value);
}

static void write_load(struct mu_jw *w, const char *const names[3])
{
    double load[3] = {0, 0, 0};
    (void)getloadavg(load, 3); /* after a failure, the values stay 0 */
    for (size_t i = 0; i < 3; i++) {
        write_number(w, names[i], load[i]);
    }
}

static void write_system(struct mu_jw *w, const char *const names[3])
{
    double page = (double)sysconf(_SC_PAGESIZE);
    write_number(w, names[0], (double)sysconf(_SC_NPROCESSORS_ONLN));
    write_number(w, names[1], (double)sysconf(_SC_PHYS_PAGES) * page);
    write_number(w, names[2], (double)sysconf(_SC_AVPHYS_PAGES) * page);
}

void mso_on_metrics(void *arg,
                    struct mu_http_exchange *x,
                    const struct mu_http_request *req)
{
    const struct mso_route *r = arg;
    struct plug_viewer viewer;
    struct mso_object o;
    struct mu_error err;
    /* The answer comes at once, so it keeps every timeout. */
    if (mso_query_check_timeout(req, &err) < 0) {
        mso_refuse(r->mso, x, &err);
        return;
    }
    mso_viewer_init(r, req, &viewer);
    mso_object_begin(&o);
    plug_view_metrics(&viewer, write_number, &o.w);
    mso_object_reply(&o, r->mso, x);
}

void mso_on_system_stats(void *arg,
                         struct mu_http_exchange *x,
                         const struct mu_http_request *req)
{
    (void)req;
    /* Mesos has the same numbers in /metrics/snapshot, under other names. */
    static const char *const load[] = {"avg_load_1min", "avg_load_5min",
                                       "avg_load_15min"};
    static const char *const memory[] = {"cpus_total", "mem_total_bytes",
                                         "mem_free_bytes"};
    const struct mso_route *r = arg;
    struct mso_object o;
    mso_object_begin(&o);
    write_load(&o.w, load);
    write_system(&o.w, memory);
    mso_object_reply(&o, r->mso, x);
}

/* One value of /stats.json: its name in that answer, and the metrics whose sum is the
 * value. */
struct statistic {
    const char *name;
    const char *metrics[4]; /* NULL after the last */
};

static const struct statistic stats[] = {
    {"uptime", {"master/uptime_secs"}},
    {"elected", {"master/elected"}},
    {"total_schedulers",
     {"master/frameworks_connected", "master/frameworks_disconnected"}},
    {"active_schedulers", {"master/frameworks_active"}},
    {"activated_slaves", {"master/slaves_active"}},
    {"deactivated_slaves", {"master/slaves_inactive"}},
    {"outstanding_offers", {"master/outstanding_offers"}},
    {"staged_tasks", {"master/tasks_staging"}},
    {"started_tasks", {"master/tasks_starting"}},
    {"finished_tasks", {"master/tasks_finished"}},
    {"killed_tasks", {"master/tasks_killed"}},
    {"failed_tasks", {"master/tasks_failed"}},
    {"lost_tasks", {"master/tasks_lost"}},
    {"active_tasks_gauge",
     {"master/tasks_staging", "master/tasks_starting", "master/tasks_running",
      "master/tasks_killing"}},
    {"valid_status_updates", {"master/valid_status_updates"}},
    {"invalid_status_updates", {"master/invalid_status_updates"}},
    {"cpus_total", {"master/cpus_total"}},
    {"cpus_used", {"master/cpus_used"}},
    {"cpus_percent", {"master/cpus_percent"}},
    {"mem_total", {"master/mem_total"}},
    {"mem_used", {"master/mem_used"}},
    {"mem_percent", {"master/mem_percent"}},
    {"disk_total", {"master/disk_total"}},
    {"disk_used", {"master/disk_used"}},
    {"disk_percent", {"master/disk_percent"}},
};

struct sums {
    struct mu_jw *w;
    double v[PLUG_COUNT_OF(stats)];
};

/* Mesos' /stats.json also listed all metrics under their own names. */
static void on_metric(void *arg, const char *name, double value)
{
    struct sums *s = arg;
    mu_jw_key(s->w, name);
    mu_jw_double(s->w, value);
    if (strncmp(name, "master/", strlen("master/")) != 0) {
        return; /* such as the 40,000 metrics of 10,000 jobs */
    }
    for (size_t i = 0; i < PLUG_COUNT_OF(stats); i++) {
        for (size_t k = 0; k < 4 && stats[i].metrics[k] != NULL; k++) {
            s->v[i] += strcmp(stats[i].metrics[k], name) == 0 ? value : 0;
        }
    }
}

void mso_on_stats(void *arg,
                  struct mu_http_exchange *x,
                  const struct mu_http_request *req)
{
    const struct mso_route *r = arg;
    struct plug_viewer viewer;
    mso_viewer_init(r, req, &viewer);
    struct mso_object o;
    mso_object_begin(&o);
    struct sums s = {.w = &o.w};
    plug_view_metrics(&viewer, on_metric, &s);
    for (size_t i = 0; i < PLUG_COUNT_OF(stats); i++) {
        mu_jw_key(&o.w, stats[i].name);
        mu_jw_double(&o.w, s.v[i]);
    }
    mso_object_reply(&o, r->mso, x);
}
