/* See metrics.h. */
#include "agent/metrics.h"

#include "common/prometheus.h"

#define BODY_MAX ((size_t)4 * 1024 * 1024)

static void on_usage(void *arg, const void *data)
{
    struct mu_buf *out = arg;
    const struct mu_usage_row *row = data;
    /* Only the host's own row is wanted. The leading master reports the usage of tasks,
     * summed up by app. */
    if (row->task_id != NULL || row->sample_count == 0) {
        return;
    }
    const struct mu_usage_sample *last = &row->samples[row->sample_count - 1];
    plug_prom_gauge(out, "muster_host_cpus_used", "Cores that are busy on this host.");
    plug_prom_sample(out, "muster_host_cpus_used", NULL, 0,
                     (double)last->cpu_milli / 1000);
    plug_prom_gauge(out, "muster_host_mem_used_bytes", "Memory in use on this host.");
    plug_prom_sample(out, "muster_host_mem_used_bytes", NULL, 0, (double)last->mem_bytes);
}

void mst_on_agent_metrics(void *arg,
                          struct mu_http_exchange *x,
                          const struct mu_http_request *req)
{
    struct mst *m = arg;
    struct plug_viewer viewer;
    struct mu_buf body;
    mst_viewer_init(m, req, &viewer);
    mu_buf_init(&body, BODY_MAX);
    plug_prom_host(&body, &viewer);
    (void)plug_view(&viewer, MU_Q_LOCAL_USAGE, NULL, on_usage, &body);
    plug_prom_reply(m->host, x, &body);
    mu_buf_release(&body);
}
