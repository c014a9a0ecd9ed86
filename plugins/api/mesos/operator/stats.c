/* See stats.h. */
#include "operator/stats.h"

#include <string.h>

#include "answers.h"
#include "common/alloc.h"

/* One value of /stats.json: its name in that answer, and the metrics whose sum is the
 * value. */
struct stat {
    const char *name;
    const char *metrics[4]; /* NULL after the last */
};

static const struct stat stats[] = {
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
