/* See task_stats.h. */
#include "rows/task_stats.h"

#include <stdlib.h>

#include "kit/alloc.h"
#include "kit/json_members.h"

static void count(struct mrt_stats *s, const struct mu_app_task_row *t, int64_t now_ms)
{
    s->tasks++;
    s->staged += t->state == MU_TASK_STAGING || t->state == MU_TASK_STARTING;
    /* Marathon counts only running tasks as healthy or unhealthy. */
    if (t->state == MU_TASK_RUNNING) {
        s->running++;
        s->healthy += t->has_healthy && t->healthy;
        s->unhealthy += t->has_healthy && !t->healthy;
    }
    /* The life time begins when the task runs, so staged tasks have none. */
    if (t->started_ms != 0) {
        s->ages_ms = plug_grow(s->ages_ms, s->age_count, &s->age_cap, sizeof(int64_t));
        s->ages_ms[s->age_count++] = now_ms > t->started_ms ? now_ms - t->started_ms : 0;
    }
}

void mrt_task_stats_add(struct mrt_task_stats *s, const struct mu_app_task_row *t)
{
    /* A change of the number of instances gives the app a new version. Tasks that were
     * started before such a change still have the newest configuration, so compare with
     * the time of the last change of the configuration. */
    bool latest = t->version_ms >= s->app->last_config_ms;
    count(&s->of[MRT_STATS_TOTAL], t, s->now_ms);
    count(&s->of[latest ? MRT_STATS_LATEST : MRT_STATS_OUTDATED], t, s->now_ms);
    if (t->version_ms >= s->app->last_scaling_ms) {
        count(&s->of[MRT_STATS_AFTER_SCALING], t, s->now_ms);
    }
}

/* Return the value that would have the index k if v were sorted. This is Hoare's
 * selection, which reorders v. Sorting the ages of a large app would hold up the loop. */
static int64_t select_age(int64_t *v, size_t count, ptrdiff_t k)
{
    ptrdiff_t low = 0, high = (ptrdiff_t)count - 1;
    while (low < high) {
        int64_t pivot = v[k];
        ptrdiff_t i = low, j = high;
        while (i <= j) {
            while (v[i] < pivot) {
                i++;
            }
            while (pivot < v[j]) {
                j--;
            }
            if (i <= j) {
                int64_t age = v[i];
                v[i++] = v[j];
                v[j--] = age;
            }
        }
        low = j < k ? i : low;
        high = k < i ? j : high;
    }
    return v[k];
}

static void write_life_time(struct mu_jw *w, struct mrt_stats *s)
{
    double sum = 0;
    if (s->age_count == 0) {
        return;
    }
    for (size_t i = 0; i < s->age_count; i++) {
        sum += (double)s->ages_ms[i];
    }
    /* With an even number of tasks, the median is the mean of the two middle values. */
    int64_t low = select_age(s->ages_ms, s->age_count, (ptrdiff_t)(s->age_count - 1) / 2);
    int64_t high = select_age(s->ages_ms, s->age_count, (ptrdiff_t)s->age_count / 2);
    plug_kv_object(w, "lifeTime");
    mu_jw_key(w, "averageSeconds");
    mu_jw_double(w, sum / (double)s->age_count / 1000.0);
    mu_jw_key(w, "medianSeconds");
    mu_jw_double(w, (double)(low + high) / 2000.0);
    mu_jw_object_end(w);
}

static void write_category(struct mu_jw *w, const char *name, struct mrt_stats *s)
{
    /* Marathon leaves out categories without tasks. */
    if (s->tasks == 0) {
        return;
    }
    plug_kv_object(w, name);
    plug_kv_object(w, "stats");
    plug_kv_object(w, "counts");
    mu_jw_kv_int(w, "staged", s->staged);
    mu_jw_kv_int(w, "running", s->running);
    mu_jw_kv_int(w, "healthy", s->healthy);
    mu_jw_kv_int(w, "unhealthy", s->unhealthy);
    mu_jw_object_end(w);
    write_life_time(w, s);
    mu_jw_object_end(w);
    mu_jw_object_end(w);
}

void mrt_task_stats_write(struct mu_jw *w, struct mrt_task_stats *s)
{
    static const char *const names[MRT_STATS_COUNT] = {
        "startedAfterLastScaling", "withLatestConfig", "withOutdatedConfig",
        "totalSummary"};
    mu_jw_object_begin(w);
    for (size_t i = 0; i < MRT_STATS_COUNT; i++) {
        write_category(w, names[i], &s->of[i]);
    }
    mu_jw_object_end(w);
}

void mrt_task_stats_release(struct mrt_task_stats *s)
{
    for (size_t i = 0; i < MRT_STATS_COUNT; i++) {
        free(s->of[i].ages_ms);
    }
}
