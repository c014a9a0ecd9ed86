/* The metrics of a process, listed in the order of their names.
 *
 * A lasting metric keeps its value between listings. A passing metric appears only in the
 * next listing. There are four of those for each job, so they are only appended, and
 * sorted when they are listed. A zeroed struct is an empty table. Loop thread only. */
#ifndef MU_SYSTEM_METRIC_TABLE_H
#define MU_SYSTEM_METRIC_TABLE_H

#include <muster/host.h>

#include "base/arena.h"
#include "base/omap.h"
#include "base/vec.h"

struct passing_metrics {
    MU_VEC(struct passing_metric *) all;
    struct mu_arena memory;
};

struct metric_table {
    struct mu_omap lasting; /* name -> double */
    struct passing_metrics passing;
};

/* Return the value of a lasting metric, which begins at 0. */
double *metric_table_value(struct metric_table *t, const char *name);
/* Add a passing metric. It hides each earlier value with this name. */
void metric_table_pass(struct metric_table *t, const char *name, double value);
/* Call cb for each name, and forget the passing metrics. */
void metric_table_list(struct metric_table *t, mu_metric_cb cb, void *arg);
void metric_table_release(struct metric_table *t);

#endif
