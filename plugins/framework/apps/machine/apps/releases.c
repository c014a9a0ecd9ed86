/* See releases.h. */
#include "machine/apps/releases.h"

#include <string.h>

#include "base/vec.h"
#include "machine/apps/apps.h"
#include "machine/releases/failure.h"

static struct release *release_at(struct releases *all, int64_t version_ms)
{
    size_t i = all->count;
    while (i > 0 && all->v[i - 1].version_ms >= version_ms) {
        i--;
    }
    if (i == all->count || all->v[i].version_ms != version_ms) {
        const struct release fresh = {.version_ms = version_ms};
        MU_VEC_INSERT(all, i, fresh);
    }
    return &all->v[i];
}

void releases_note(struct sched_app *a,
                   int64_t version_ms,
                   const struct scheduler_version_note *note)
{
    struct release *own = release_at(&a->releases, version_ms);
    own->number = note->number;
    own->stopped = note->stopped;
    own->made_by = note->made_by;
    own->is_undo = note->is_undo;
    own->has_earlier_image = note->has_earlier_image;
    own->owes_jobs = note->owes_jobs;
    own->evidence = note->evidence;
    /* The version may have got a mark while the registry was storing this note. */
    if (!own->has_unstored_marks) {
        own->marks = note->marks;
    }
    own->has_unstored_marks = own->marks.standing != note->marks.standing ||
                              own->marks.has_used_data != note->marks.has_used_data ||
                              own->marks.was_server != note->marks.was_server ||
                              own->marks.ended_unready != note->marks.ended_unready ||
                              own->marks.dropped_port != note->marks.dropped_port;
    mu_text_set(&own->author, note->author);
    release_failure_destroy(own->failure);
    own->failure = release_failure_copy(note->failure);
    if (note->before_ms != 0) {
        release_at(&a->releases, note->before_ms)->left = note->before;
    }
}

static void number_releases(struct releases *all)
{
    /* Count backwards first. Then a version without a stored number keeps its number when
     * the oldest versions are removed. */
    for (size_t i = all->count; i > 1; i--) {
        if (all->v[i - 2].number == 0 && all->v[i - 1].number > 0) {
            all->v[i - 2].number = all->v[i - 1].number - 1;
        }
    }
    uint32_t last = 0;
    for (size_t i = 0; i < all->count; i++) {
        last = all->v[i].number = all->v[i].number > last ? all->v[i].number : last + 1;
    }
}

void releases_settle(struct sched_app *a)
{
    for (size_t i = a->releases.count; i > 0; i--) {
        if (app_version(a, a->releases.v[i - 1].version_ms) == NULL) {
            release_failure_destroy(a->releases.v[i - 1].failure);
            free(a->releases.v[i - 1].author);
            MU_VEC_REMOVE(&a->releases, i - 1);
        }
    }
    for (size_t i = 0; i < a->versions.count; i++) {
        (void)release_at(&a->releases, a->versions.v[i]->version_ms);
    }
    number_releases(&a->releases);
}

struct release *releases_get(const struct releases *all, int64_t version_ms)
{
    for (size_t i = all->count; i-- > 0;) {
        if (all->v[i].version_ms == version_ms) {
            return &all->v[i];
        }
    }
    return NULL;
}

size_t releases_latest(const struct releases *all)
{
    size_t last = all->count - 1;
    const struct scheduler_release_failure *f =
        last > 0 ? all->v[last - 1].failure : NULL;
    return f != NULL && !MU_ID_EMPTY(f->rollback_id) &&
                   strcmp(f->rollback_id.s, all->v[last].made_by.s) == 0
               ? last - 1
               : last;
}

enum mu_release releases_result(const struct sched_app *a, size_t index)
{
    const struct release *r = &a->releases.v[index];
    if (r->failure != NULL) {
        return MU_RELEASE_FAILED;
    }
    if (index + 1 < a->releases.count) {
        return r->left != MU_RELEASE_UNKNOWN ? r->left : r->stopped;
    }
    return a->deployment != NULL              ? MU_RELEASE_RUNNING
           : r->stopped != MU_RELEASE_UNKNOWN ? r->stopped
                                              : MU_RELEASE_SUCCEEDED;
}
