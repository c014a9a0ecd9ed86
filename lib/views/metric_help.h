/* Says in one line what a metric measures, for the HELP lines of Prometheus. A new metric
 * needs a row in metric_help.c. Any thread may call this function. */
#ifndef PLUG_METRIC_HELP_H
#define PLUG_METRIC_HELP_H

/* `name` is a name of /metrics/snapshot, or a pattern of metric_name.c. Returns NULL for
 * an unknown metric, such as one of a plugin from outside. */
const char *plug_metric_help(const char *name);
/* "counter", "gauge" or "untyped". End the name of a new counter with "_total". */
const char *plug_metric_type(const char *name);

#endif
