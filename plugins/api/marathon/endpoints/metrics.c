/* /metrics and /metrics/prometheus: the host's metrics as JSON and as text. */
#include "endpoints/metrics.h"

#include <string.h>

#include <muster/json_writer.h>

#include "common/prometheus.h"
#include "marathon.h"
#include "requests/answer.h"

/* A cluster can have many frameworks, and each has about 60 metrics. */
enum { BODY_MAX = 256 * 1024 * 1024 };

/* A metric with ".counter" in its name, such as "marathon.tasks.killed.counter", is a
 * counter. All other metrics are gauges, whose values may also decrease. */
static bool is_counter(const char *name)
{
    return strstr(name, ".counter") != NULL;
}

struct list {
    struct mu_jw *w;
    bool counters;
};

static void on_value(void *arg, const char *name, double value)
{
    struct list *l = arg;
    /* The host has one list of all metrics. The list is read twice, once for `gauges` and
     * once for `counters`. */
    if (is_counter(name) != l->counters) {
        return;
    }
    mu_jw_key(l->w, name);
    mu_jw_object_begin(l->w);
    mu_jw_key(l->w, l->counters ? "count" : "value");
    mu_jw_double(l->w, value);
    mu_jw_object_end(l->w);
}

static void
write_values(const struct plug_viewer *v, struct mu_jw *w, const char *key, bool counters)
{
    struct list l = {w, counters};
    mu_jw_key(w, key);
    mu_jw_object_begin(w);
    plug_view_metrics(v, on_value, &l);
    mu_jw_object_end(w);
}

static void write_none(struct mu_jw *w, const char *key)
{
    mu_jw_key(w, key);
    mu_jw_object_begin(w);
    mu_jw_object_end(w);
}

void mrt_metrics_json(struct mrt_request *rq)
{
    struct mu_buf body;
    struct mu_jw w;
    mu_buf_init(&body, BODY_MAX);
    mu_jw_init(&w, &body);
    mu_jw_object_begin(&w);
    /* Marathon writes its metrics with the library Dropwizard. The library's format has
     * this version number, and always contains these five objects. */
    mu_jw_kv_string(&w, "version", "4.0.0");
    write_values(&rq->viewer, &w, "gauges", false);
    write_values(&rq->viewer, &w, "counters", true);
    write_none(&w, "histograms");
    write_none(&w, "meters");
    write_none(&w, "timers");
    mu_jw_object_end(&w);
    mrt_answer(rq->m, rq->x, 200, &body);
    mu_buf_release(&body);
}

void mrt_metrics_prometheus(struct mrt_request *rq)
{
    struct mu_buf body;
    mu_buf_init(&body, BODY_MAX);
    plug_prom_host(&body, &rq->viewer);
    mrt_answer_with(rq->m, rq->x, 200, PLUG_PROMETHEUS_TYPE, &body, NULL, 0);
    mu_buf_release(&body);
}
