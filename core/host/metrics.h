/* The process's metrics: numbers with names. They are sorted by name, so that every
 * listing has the same order. There are a few hundred names, so a sorted array with
 * binary search is fast enough. Loop thread only. */
#ifndef MU_HOST_METRICS_H
#define MU_HOST_METRICS_H

#include <stddef.h>

struct rt_metrics;

struct rt_metrics *rt_metrics_create(void);
void rt_metrics_destroy(struct rt_metrics *m);
void rt_metrics_add(struct rt_metrics *m, const char *name, double delta);
void rt_metrics_set(struct rt_metrics *m, const char *name, double value);
/* Set a metric that only the next rt_metrics_each() reports. Use this for names that
 * exist only for a while, such as the metrics of a framework. No other metric may have
 * the name. */
void rt_metrics_set_once(struct rt_metrics *m, const char *name, double value);
/* Call cb for each metric, in the order of the names. cb must not add names. */
void rt_metrics_each(struct rt_metrics *m,
                     void (*cb)(void *arg, const char *name, double value),
                     void *arg);

#endif
