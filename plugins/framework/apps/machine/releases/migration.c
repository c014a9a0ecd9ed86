/* See migration.h. */
#include "machine/releases/migration.h"

#include "apps/compose_service.h"
#include "apps/mounts/mounts.h"
#include "containers/images/pins.h"
#include "domain/app/app.h"
#include "domain/texts.h"
#include "machine/apps/apps.h"
#include "machine/apps/known_good.h"
#include "machine/machine.h"
#include "machine/states.h"
#include "machine/tasks/failures.h"
#include "machine/tasks/tasks.h"

static bool owns_writable_data(const struct mu_app *def)
{
    if (def == NULL || !plug_is_compose_service(def)) {
        return false;
    }
    /* If new instances start first, both images share the mounts in each release. That is
     * so for configuration files. */
    return (app_is_tied(def) || def->upgrade.max_over_ppm == 0) &&
           plug_has_mount(def, plug_mount_keeps_data);
}

static bool runs_same_image(const struct mu_app *a, const struct mu_app *b)
{
    const struct plug_image x = plug_image_at(a, 0), y = plug_image_at(b, 0);
    if (x.digest != NULL || y.digest != NULL) {
        return texts_equal(x.digest, y.digest);
    }
    return texts_equal(x.name, y.name);
}

static bool is_newer_image(const struct mu_app *version, const struct mu_app *old)
{
    return version->version_ms > old->version_ms && !runs_same_image(version, old);
}

/* A launch counts too, because its process may start before a kill arrives. */
static bool may_be_running(const struct sched_task *t)
{
    return t->phase != TASK_ENDED && (t->started_ms != 0 || t->kill == KILL_NONE);
}

bool migration_is_possible(const struct sched_app *a, const struct mu_app *old)
{
    /* Each row of an app comes here, so the slow parsing of mounts is last. */
    return old != NULL && a->def != NULL && !a->def->rolls_back_over_data &&
           is_newer_image(a->def, old) && owns_writable_data(a->def);
}

struct migration migration_since(const struct sched_app *a, const struct mu_app *old)
{
    if (!migration_is_possible(a, old)) {
        return (struct migration){.state = MIGRATION_NONE};
    }
    /* A failed release in between may have migrated the data. */
    for (size_t i = a->releases.count; i-- > 0;) {
        const struct release *r = &a->releases.v[i];
        const struct mu_app *version =
            r->marks.has_used_data ? app_version(a, r->version_ms) : NULL;
        if (version != NULL && is_newer_image(version, old)) {
            return (struct migration){MIGRATION_BEGUN, version};
        }
    }
    mu_omap_foreach (e, &a->tasks) {
        const struct sched_task *t = e->value;
        if (may_be_running(t) && is_newer_image(t->def, old)) {
            return (struct migration){.state = MIGRATION_UNDECIDED};
        }
    }
    return (struct migration){.state = MIGRATION_NONE};
}

bool migration_blocks_rollback(const struct sched_app *a)
{
    return a->def != NULL &&
           migration_since(a, known_good_newest(a)).state != MIGRATION_NONE &&
           plug_is_compose_service(a->def);
}

bool migration_is_kept(const struct sched_app *a)
{
    return a->deployment == NULL && migration_blocks_rollback(a) && a->def->instances > 0;
}

void migration_each_unready(const struct scheduler *s,
                            void (*cb)(void *arg, const char *app_id),
                            void *arg)
{
    if (s->state != SCHED_READY) {
        return;
    }
    mu_omap_foreach (e, &s->apps) {
        const struct sched_app *a = e->value;
        if (migration_is_kept(a) &&
            (a->releases.v[a->releases.count - 1].failure != NULL ||
             a->tally.n[0][CLASS_UP] + failure_finished(a, a->def) < a->def->instances)) {
            cb(arg, a->id);
        }
    }
}

/* The task's version, if it writes data and has no mark yet. Otherwise NULL. */
static struct release *find_unmarked(const struct sched_task *t)
{
    if (!owns_writable_data(t->def)) {
        return NULL;
    }
    struct release *r = releases_get(&t->app->releases, t->version_ms);
    return r != NULL && !r->marks.has_used_data ? r : NULL;
}

static void mark_data_as_used(struct release *r)
{
    r->marks.has_used_data = true;
    r->has_unstored_marks = true;
}

void migration_note_end(const struct sched_task *t,
                        const struct mu_task_status *status,
                        bool has_crashed)
{
    struct release *r = find_unmarked(t);
    if (r == NULL || t->never_ran) {
        return;
    }
    /* Both times come from the agent, so a failover does not shorten the attempt. */
    bool was_quick = t->started_ms == 0 ||
                     status->wall_ms - t->started_ms < (int64_t)MIGRATION_QUICK_EXIT_MS;
    /* The kernel's OOM killer interrupts a process like any other kill. */
    if (!has_crashed || t->lacked_memory || !was_quick) {
        mark_data_as_used(r);
    }
}

uint64_t migration_observe(struct sched_app *a, uint64_t now_ms)
{
    uint64_t again_ms = MU_NEVER_MS;
    if (!owns_writable_data(a->def)) {
        return again_ms;
    }
    mu_omap_foreach (e, &a->tasks) {
        const struct sched_task *t = e->value;
        struct release *r = find_unmarked(t);
        if (r == NULL || t->phase != TASK_LAUNCHED || t->running_ms == 0) {
            continue;
        }
        uint64_t long_ms = later_ms(t->running_ms, MIGRATION_QUICK_EXIT_MS);
        if (long_ms <= now_ms || t->counted_class == CLASS_KILLING) {
            mark_data_as_used(r);
        } else if (long_ms < again_ms) {
            again_ms = long_ms;
        }
    }
    return again_ms;
}
