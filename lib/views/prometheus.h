/* Writes metrics in Prometheus' text format, version 0.0.4.
 *
 * All samples of one metric must follow each other, after one line with its type. So
 * write one metric for all apps, and then the next metric. */
#ifndef PLUG_PROMETHEUS_H
#define PLUG_PROMETHEUS_H

#include <muster/buf.h>
#include <muster/host.h>

#include "rights/viewer.h"

#define PLUG_PROMETHEUS_TYPE "text/plain; version=0.0.4; charset=utf-8"

struct plug_prom_label {
    const char *name, *value; /* the writer escapes the value */
};

/* Write all metrics of this process that the viewer v may see (viewer.h).
 * "master/tasks_running" becomes master_tasks_running. Frameworks, roles and types become
 * labels, so "master/frameworks/NAME/ID/calls/accept" becomes
 * master_frameworks_calls_by_type. */
void plug_prom_host(struct mu_buf *out, const struct plug_viewer *v);
/* The same in steps, because 10,000 jobs have 40,000 metrics. plug_prom_open() takes the
 * values. plug_prom_write() writes a few of them or none, and returns true if more
 * follow. plug_prom_close() accepts NULL. */
struct plug_prom;
struct plug_prom *plug_prom_open(const struct plug_viewer *v);
bool plug_prom_write(struct plug_prom *p, struct mu_buf *out);
void plug_prom_close(struct plug_prom *p);
/* Begin a gauge. The help text must be a single line. */
void plug_prom_gauge(struct mu_buf *out, const char *name, const char *help);
void plug_prom_sample(struct mu_buf *out,
                      const char *name,
                      const struct plug_prom_label *labels,
                      size_t count,
                      double value);
/* Answer with these metrics. */
void plug_prom_reply(const struct mu_host *host,
                     struct mu_http_exchange *x,
                     const struct mu_buf *metrics);

#endif
