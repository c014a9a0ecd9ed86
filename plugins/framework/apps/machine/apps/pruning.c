/* See pruning.h. */
#include "machine/apps/pruning.h"

#include "base/alloc.h"
#include "base/vec.h"
#include "machine/apps/known_good.h"
#include "machine/apps/same_task.h"
#include "machine/deployments/deployments.h"
#include "machine/machine.h"
#include "machine/tasks/tasks.h"
#include "machine/tasks/walk.h"

/* The newest fifth of the list has no gaps, because Marathon's clients undo a scaling by
 * its version. */
enum { RECENT_SHARE = 5 };
/* The way back needs a place beside the current version and the new one. */
enum { WAY_BACK_NEEDS = 3 };

enum fate { FATE_OPEN, FATE_STAYS, FATE_GOES };

/* Does the app, its deployment or one of its tasks refer to this version? */
static bool is_in_use(const struct sched_app *a, const struct mu_app *version)
{
    const struct scheduler_change *c =
        a->deployment != NULL ? &a->deployment->changes[a->change] : NULL;
    /* A user may undo the deployment, which restores one of these versions. */
    if (c != NULL && ((c->from != NULL && c->from->version_ms == version->version_ms) ||
                      (c->back != NULL && c->back->version_ms == version->version_ms))) {
        return true;
    }
    if (a->def != NULL && a->def->version_ms == version->version_ms) {
        return true;
    }
    /* After a failover, the new leader needs the version to know what the task runs. */
    TASK_WALK(walk, a);
    for (const struct sched_task *t; (t = task_walk_next(&walk)) != NULL;) {
        if (t->version_ms == version->version_ms) {
            return true;
        }
    }
    return false;
}

static bool has_run_well(const struct sched_app *a, size_t i)
{
    return known_good(a, i) && a->versions.v[i]->instances > 0;
}

static bool are_alike(const struct sched_app *a, size_t i, size_t k)
{
    const struct mu_app *x = a->versions.v[i], *y = a->versions.v[k];
    return mu_app_same_config(x, y) &&
           mu_pairs_equal(&x->image_digests, &y->image_digests) &&
           a->releases.v[i].owes_jobs == a->releases.v[k].owes_jobs;
}

/* The first version of a configuration tells who has released it, and the last one has
 * its final number of instances. A version between them matters only as the proof that
 * the configuration runs. `before` is the next older version that is not removed. */
static bool is_repetition(const struct sched_app *a, size_t before, size_t i)
{
    return are_alike(a, before, i) && are_alike(a, i, i + 1) &&
           (!has_run_well(a, i) || has_run_well(a, before) || has_run_well(a, i + 1));
}

/* Many failed releases, or changes of `expose`, must not remove the last other program
 * that ran well. */
static void
keep_way_back(const struct sched_app *a, const struct mu_app *to, enum fate *fates)
{
    for (size_t i = a->versions.count; i-- > 0;) {
        if (!has_run_well(a, i) || app_same_task(a->versions.v[i], to)) {
            continue;
        }
        fates[i] = FATE_STAYS;
        /* If `to` fails, that program returns, and needs its own way back. */
        for (size_t k = i; i + 1 == a->versions.count && k-- > 0;) {
            if (has_run_well(a, k) && !app_same_task(a->versions.v[k], a->def)) {
                fates[k] = FATE_STAYS;
                return;
            }
        }
        return;
    }
}

/* Returns how many other versions must still go. */
static size_t drop_repetitions(const struct scheduler *s,
                               const struct sched_app *a,
                               size_t surplus,
                               enum fate *fates)
{
    size_t recent = s->cfg.max_versions / RECENT_SHARE;
    size_t before = 0, held = 0;
    for (size_t i = 1; i + recent + 1 < a->versions.count && surplus > 0; i++) {
        bool repeats = fates[i] == FATE_OPEN && is_repetition(a, before, i);
        if (repeats && !is_in_use(a, a->versions.v[i])) {
            fates[i] = FATE_GOES;
            surplus--;
        } else {
            held += repeats;
            before = i;
        }
    }
    /* An app that grows one by one has a task of each scaling. These do not count. */
    return surplus > held ? surplus - held : 0;
}

void app_prunable(const struct scheduler *s,
                  const struct sched_app *a,
                  const struct scheduler_change *c,
                  struct app_versions *out)
{
    size_t count = a->versions.count;
    if (count < s->cfg.max_versions) {
        return;
    }
    mu_auto_free enum fate *fates = mu_xcalloc(count, sizeof(*fates));
    for (size_t i = 0; c->back != NULL && i < count; i++) {
        if (a->versions.v[i]->version_ms == c->back->version_ms) {
            fates[i] = FATE_STAYS;
        }
    }
    if (s->cfg.max_versions >= WAY_BACK_NEEDS) {
        keep_way_back(a, c->to, fates);
    }
    /* The new version is not in the list yet. */
    size_t surplus = drop_repetitions(s, a, count + 1 - s->cfg.max_versions, fates);
    for (size_t i = 0; i < count; i++) {
        if (surplus > 0 && fates[i] == FATE_OPEN && !is_in_use(a, a->versions.v[i])) {
            fates[i] = FATE_GOES;
            surplus--;
        }
        if (fates[i] == FATE_GOES) {
            MU_VEC_PUSH(out, mu_app_ref(a->versions.v[i]));
        }
    }
}
