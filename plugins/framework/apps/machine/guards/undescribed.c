/* See undescribed.h. */
#include "machine/guards/undescribed.h"

#include "machine/guards/writing.h"

bool undescribed_had_replicas(const struct sched_app *a, const struct plug_mount *data)
{
    for (size_t i = 0; i < a->versions.count; i++) {
        const struct mu_app *v = a->versions.v[i];
        if (v->compose == NULL && v->instances > 1 && writing_does(v, data)) {
            return true;
        }
    }
    return false;
}

static int64_t replaced_at_ms(const struct sched_app *a, size_t index)
{
    return index + 1 < a->versions.count ? a->versions.v[index + 1]->version_ms
                                         : INT64_MAX;
}

/* Both versions mount the data, and were current at the same time. */
static bool shows_sharing(const struct sched_app *app, size_t own, const struct mu_app *b)
{
    const struct mu_app *a = app->versions.v[own];
    if (writing_has_instances(a)) {
        return writing_has_instances(b);
    }
    /* A file may declare a service with 0 replicas. It has passed the guard if it came
     * with the other service, or while that one was writing. */
    bool is_first = own == 0 && app->releases.v[0].number <= 1;
    return is_first && (b->version_ms == a->version_ms ||
                        (b->version_ms < a->version_ms && writing_has_instances(b)));
}

bool undescribed_have_shared(const struct sched_app *a,
                             const struct sched_app *other,
                             const struct plug_mount *data)
{
    for (size_t i = 0; i < a->versions.count; i++) {
        const struct mu_app *own = a->versions.v[i];
        if (own->compose != NULL || !writing_would(own, data)) {
            continue;
        }
        for (size_t k = 0; k < other->versions.count; k++) {
            const struct mu_app *theirs = other->versions.v[k];
            if (theirs->version_ms < replaced_at_ms(a, i) &&
                own->version_ms < replaced_at_ms(other, k) &&
                shows_sharing(a, i, theirs) && writing_would(theirs, data)) {
                return true;
            }
        }
    }
    return false;
}
