/* See wanted.h. */
#include "machine/apps/wanted.h"

#include "base/omap.h"
#include "domain/app/app.h"
#include "machine/apps/apps.h"
#include "machine/states.h"
#include "machine/tasks/tasks.h"

static bool runs(const struct sched_task *t, const struct mu_app *def)
{
    /* The same version has the same configuration, so the slow comparison is not
     * needed. */
    if (t->version_ms == def->version_ms) {
        return true;
    }
    /* If the registry has lost the definition that the task was launched from, t->def is
     * a substitute with another version. In that case, compare the task's version with
     * the last change of the configuration. */
    if (t->def->version_ms != t->version_ms) {
        return t->version_ms >= def->last_config_ms;
    }
    return app_same_task(t->def, def);
}

/* Remembers the last comparison. Thousands of tasks share a few definitions, and
 * comparing two definitions is slow. */
struct last {
    const struct mu_app *def;
    int64_t version_ms;
    bool runs;
};

static bool
runs_like(struct last *last, const struct sched_task *t, const struct mu_app *def)
{
    if (last->def != t->def || last->version_ms != t->version_ms) {
        *last = (struct last){t->def, t->version_ms, runs(t, def)};
    }
    return last->runs;
}

bool wanted_has_outdated_tasks(const struct sched_app *a, const struct mu_app *def)
{
    struct last last = {0};
    mu_omap_foreach (e, &a->tasks) {
        const struct sched_task *t = e->value;
        if (t->phase != TASK_ENDED && t->kill == KILL_NONE && !runs_like(&last, t, def)) {
            return true;
        }
    }
    return false;
}

void wanted_list_outdated(const struct sched_app *a,
                          const struct mu_app *def,
                          struct mu_strings *out)
{
    struct last last = {0};
    mu_omap_foreach (e, &a->tasks) {
        const struct sched_task *t = e->value;
        if (t->phase == TASK_LAUNCHED && t->kill == KILL_NONE &&
            !runs_like(&last, t, def)) {
            mu_strings_add(out, t->id);
        }
    }
}

static bool is_old(struct last *last, const struct sched_task *t)
{
    const struct sched_app *a = t->app;
    return a->def == NULL || t->version_ms < a->restart_ms || !runs_like(last, t, a->def);
}

bool wanted_is_old(const struct sched_task *t)
{
    struct last last = {0};
    return is_old(&last, t);
}

void wanted_judge_all(struct sched_app *a)
{
    struct last last = {0};
    mu_omap_foreach (e, &a->tasks) {
        struct sched_task *t = e->value;
        t->is_old = is_old(&last, t);
    }
}

int64_t wanted_version(const struct sched_task *t)
{
    int64_t since_ms = t->is_old ? 0 : t->app->def->last_config_ms;
    return t->version_ms > since_ms ? t->version_ms : since_ms;
}
