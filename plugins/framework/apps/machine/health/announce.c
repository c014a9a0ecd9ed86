/* See announce.h. */
#include "machine/health/announce.h"

#include "base/vec.h"
#include "machine/apps/apps.h"
#include "machine/emit.h"
#include "machine/machine.h"
#include "machine/tasks/tasks.h"

static struct checked_version *find(struct sched_app *a, const struct mu_app *def)
{
    for (size_t i = 0; i < a->checked.count; i++) {
        if (a->checked.v[i].def->version_ms == def->version_ms) {
            return &a->checked.v[i];
        }
    }
    return NULL;
}

static struct checked_version *make(struct sched_app *a, const struct mu_app *def)
{
    struct checked_version *v = find(a, def);
    if (v == NULL) {
        struct checked_version fresh = {.def = mu_app_ref(def)};
        MU_VEC_PUSH(&a->checked, fresh);
        v = &a->checked.v[a->checked.count - 1];
    }
    return v;
}

void announce_task(struct sched_task *t, bool is_there)
{
    /* The caller does not know whether t is counted already. */
    if (t->is_announced == is_there || t->def->checks.count == 0) {
        return;
    }
    t->is_announced = is_there;
    struct checked_version *v = make(t->app, t->def);
    v->instances = is_there ? v->instances + 1 : v->instances - 1;
}

static void tell(struct scheduler *s, const struct mu_app *def, bool begin)
{
    for (size_t i = 0; i < def->checks.count; i++) {
        /* Marathon has no events for the other kinds of checks. */
        if (def->checks.v[i].purpose != MU_CHECK_HEALTH) {
            continue;
        }
        struct mu_event *ev =
            emit_event(s, begin ? MU_EV_HEALTH_CHECK_ADDED : MU_EV_HEALTH_CHECK_REMOVED);
        ev->app = emit_keep_app(s, def);
        ev->app_id = ev->app->id;
        ev->version_ms = def->version_ms;
        ev->check = i;
    }
}

void announce_settle(struct scheduler *s, struct sched_app *a)
{
    if (a->def != NULL && a->def->checks.count > 0) {
        /* Announce the checks of the current version even if that version has no instance
         * yet. */
        (void)make(a, a->def);
    }
    for (size_t i = 0; i < a->checked.count;) {
        struct checked_version *v = &a->checked.v[i];
        bool is_current = a->def != NULL && a->def->version_ms == v->def->version_ms;
        if (!v->is_told) {
            v->is_told = true;
            tell(s, v->def, true);
        }
        if (is_current || v->instances > 0) {
            i++;
            continue;
        }
        tell(s, v->def, false);
        mu_app_unref(v->def);
        /* i stays the same, because the next version moves to index i. */
        MU_VEC_REMOVE(&a->checked, i);
    }
}

void announce_release(struct sched_app *a)
{
    for (size_t i = 0; i < a->checked.count; i++) {
        mu_app_unref(a->checked.v[i].def);
    }
    MU_VEC_RELEASE(&a->checked);
}
