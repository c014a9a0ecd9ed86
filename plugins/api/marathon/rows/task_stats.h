/* Computes `taskStats` of an app: the number of tasks and how long they have been
 * running. There are four categories: all tasks, tasks with the newest configuration,
 * tasks with an older configuration, and tasks started after the last scaling. Pure
 * functions. */
#ifndef MRT_TASK_STATS_H
#define MRT_TASK_STATS_H

#include <muster/json_writer.h>
#include <muster/kind/api.h>

enum mrt_stats_category {
    MRT_STATS_AFTER_SCALING,
    MRT_STATS_LATEST,
    MRT_STATS_OUTDATED,
    MRT_STATS_TOTAL,
    MRT_STATS_COUNT
};

struct mrt_stats {
    uint32_t tasks, staged, running, healthy, unhealthy;
    int64_t *ages_ms; /* of the started tasks */
    size_t age_count, age_cap;
};

struct mrt_task_stats {
    const struct mu_app *app;
    int64_t now_ms; /* wall clock */
    struct mrt_stats of[MRT_STATS_COUNT];
};

/* Count a task. Before the first call, set app and now_ms and clear the rest. */
void mrt_task_stats_add(struct mrt_task_stats *s, const struct mu_app_task_row *t);
void mrt_task_stats_write(struct mu_jw *w, struct mrt_task_stats *s);
void mrt_task_stats_release(struct mrt_task_stats *s);

#endif
