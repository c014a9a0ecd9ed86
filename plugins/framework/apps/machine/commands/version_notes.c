/* See version_notes.h. */
#include "machine/commands/version_notes.h"

#include <string.h>

#include "base/vec.h"
#include "machine/apps/apps.h"
#include "machine/apps/digests.h"
#include "machine/apps/releases.h"
#include "machine/apps/workers.h"
#include "machine/commands/version_check.h"
#include "machine/deployments/deployments.h"
#include "machine/deployments/goals.h"
#include "machine/machine.h"
#include "machine/releases/before.h"
#include "machine/releases/failure.h"
#include "machine/store/records.h"
#include "machine/tasks/tasks.h"
#include "machine/tasks/walk.h"

static bool has_failed_instance(const struct sched_app *a)
{
    if (a->failure != NULL && a->failure->state != MU_TASK_FINISHED &&
        a->failure->version_ms == a->def->version_ms) {
        return true;
    }
    if (a->def->checks.count == 0 || a->excuses_health) {
        return false;
    }
    TASK_WALK(walk, a);
    for (const struct sched_task *t; (t = task_walk_next(&walk)) != NULL;) {
        for (size_t i = 0; t->version_ms == a->def->version_ms && i < t->results.count;
             i++) {
            if (!t->results.v[i].is_good && t->results.v[i].cause != NULL) {
                return true;
            }
        }
    }
    return false;
}

enum mu_release version_notes_result(const struct sched_app *a)
{
    const struct deployment *d = a->deployment;
    if (d == NULL) {
        return releases_result(a, a->releases.count - 1);
    }
    if (release_is_culprit(a)) {
        return MU_RELEASE_FAILED;
    }
    /* The deployment may only be waiting for another app. */
    if (d->states[a->change].step <= d->current && goal_is_reached(a)) {
        return MU_RELEASE_SUCCEEDED;
    }
    return has_failed_instance(a) ? MU_RELEASE_FAILED : MU_RELEASE_CANCELLED;
}

static struct scheduler_version_note *add_note(struct proposal *p, const struct mu_app *v)
{
    MU_VEC_PUSH_ZERO(&p->noted);
    struct noted_version *n = &p->noted.v[p->noted.count - 1];
    n->app = mu_app_ref(v);
    return &n->note;
}

struct scheduler_version_note *
version_notes_again(struct proposal *p, const struct sched_app *a, size_t index)
{
    struct scheduler_version_note *note = add_note(p, a->versions.v[index]);
    note->number = a->releases.v[index].number;
    note->stopped = a->releases.v[index].stopped;
    note->made_by = a->releases.v[index].made_by;
    note->is_undo = a->releases.v[index].is_undo;
    note->has_earlier_image = a->releases.v[index].has_earlier_image;
    note->owes_jobs = a->releases.v[index].owes_jobs;
    note->author = mu_xstrdup(a->releases.v[index].author);
    note->evidence = a->releases.v[index].evidence;
    note->marks = a->releases.v[index].marks;
    bool is_failing = index + 1 == a->versions.count && release_is_culprit(a) &&
                      a->deployment->release.halt == HALT_FAILING;
    note->failure = release_failure_copy(is_failing ? a->deployment->release.failure
                                                    : a->releases.v[index].failure);
    if (index > 0) {
        note->before_ms = a->releases.v[index - 1].version_ms;
        note->before = a->releases.v[index - 1].left;
    }
    return note;
}

struct scheduler_version_note *version_notes_forgive(struct proposal *p,
                                                     const struct sched_app *a)
{
    struct scheduler_version_note *note =
        version_notes_again(p, a, a->versions.count - 1);
    note->stopped = MU_RELEASE_UNKNOWN;
    if (note->marks.standing == STANDING_CRASHING) {
        note->marks.standing = STANDING_UNMARKED;
    }
    release_failure_destroy(note->failure);
    note->failure = NULL;
    return note;
}

void version_notes_before_gaps(struct proposal *p,
                               const struct sched_app *a,
                               size_t first)
{
    size_t next = first;
    bool follows_kept = false;
    for (size_t i = 0; i < a->versions.count && next < p->pruned.count; i++) {
        bool goes = p->pruned.v[next] == a->versions.v[i];
        if (goes && follows_kept) {
            const struct release *r = &a->releases.v[i - 1];
            enum mu_release result = releases_result(a, i - 1);
            /* An older master's version has its number from its neighbour too. */
            bool is_new_gap = r->number + 1 == a->releases.v[i].number;
            if (is_new_gap || r->stopped != result) {
                version_notes_again(p, a, i - 1)->stopped = result;
            }
        }
        next += goes;
        follows_kept = !goes;
    }
}

/* The deployment of the current version ends early. */
static struct scheduler_version_note *note_left(struct proposal *p,
                                                const struct sched_app *a)
{
    struct scheduler_version_note *note =
        version_notes_again(p, a, a->versions.count - 1);
    note->owes_jobs = note->owes_jobs || before_leaves_debt(a);
    return note;
}

static struct scheduler_version_note *
note_successor(struct proposal *p, const struct sched_app *a, const struct mu_app *to)
{
    enum mu_release before = version_notes_result(a);
    bool rolls_back = !MU_ID_EMPTY(p->deployment->release.undoes);
    if (release_is_culprit(a) || before_leaves_debt(a)) {
        struct scheduler_release_failure *f = note_left(p, a)->failure;
        if (f != NULL && rolls_back) {
            f->rollback_id = p->deployment->id;
            f->rollback =
                p->command->is_automatic ? MU_ROLLBACK_AUTOMATIC : MU_ROLLBACK_BY_USER;
        }
    } else if (rolls_back && before == MU_RELEASE_SUCCEEDED) {
        /* It goes back with the app that has failed, so no later release returns to it.
         */
        before = MU_RELEASE_CANCELLED;
    }
    struct scheduler_version_note *note = add_note(p, to);
    note->number = a->releases.v[a->releases.count - 1].number + 1;
    note->before_ms = a->def->version_ms;
    note->before = before;
    note->marks.was_server = workers_was_seen_serving(a);
    return note;
}

/* The app is created again before its deletion has killed all tasks. The next leader
 * needs their versions, or it ignores their health checks. Returns the number of
 * versions. */
static uint32_t note_survivors(struct proposal *p, const struct sched_app *a)
{
    struct sched_app used = {0};
    TASK_WALK(walk, a);
    for (const struct sched_task *t; (t = task_walk_next(&walk)) != NULL;) {
        if (t->phase != TASK_ENDED && t->kill == KILL_NONE &&
            t->def->version_ms == t->version_ms) {
            app_add_version(&used, t->def);
        }
    }
    uint32_t count = 0;
    for (size_t i = 0; i < used.versions.count; i++) {
        struct scheduler_version_note *note = add_note(p, used.versions.v[i]);
        note->number = ++count;
        note->stopped = MU_RELEASE_CANCELLED; /* no automatic rollback returns to it */
        MU_VEC_PUSH(&p->older, mu_app_ref(used.versions.v[i]));
    }
    app_versions_release(&used.versions);
    return count;
}

static enum digests_origin origin_of(const struct proposal *p, const char *id)
{
    const struct queued_command *c = p->command;
    if (c->type == MU_CMD_DEPLOYMENT_STOP || c->is_rollback ||
        mu_map_get(&p->restoring, id) != NULL) {
        return DIGESTS_ROLLBACK;
    }
    return mu_map_get(&c->declared, id) != NULL ? DIGESTS_DEPLOY : DIGESTS_EDIT;
}

int version_notes_check(const struct scheduler *s,
                        const struct proposal *p,
                        struct outcome *o)
{
    /* An automatic rollback passes, because it also restores other apps and settings. */
    const struct deployment *d = p->deployment;
    for (size_t i = 0; i < d->change_count && !p->command->is_automatic; i++) {
        const struct mu_app *to = d->changes[i].to;
        const struct sched_app *a = app_get(s, d->changes[i].app_id);
        if (to != NULL && origin_of(p, to->id) == DIGESTS_ROLLBACK &&
            digests_gets_earlier_image(a, to, DIGESTS_ROLLBACK) &&
            !digests_gets_earlier_image(a, to, DIGESTS_EDIT)) {
            return version_check_hosts(s, "0.7.0", "rollbacks of images without a digest",
                                       o);
        }
    }
    return 0;
}

static void note_change(struct proposal *p,
                        const struct sched_app *a,
                        const struct scheduler_change *c)
{
    const struct mu_app *to = c->to;
    struct scheduler_version_note *note;
    if (a == NULL || a->def == NULL) {
        uint32_t kept = a != NULL && a->deployment != NULL ? note_survivors(p, a) : 0;
        note = add_note(p, to);
        note->number = kept + 1;
    } else if (to->version_ms == a->def->version_ms) {
        note = version_notes_forgive(p, a); /* the version is deployed again */
        note->evidence = (struct scheduler_evidence){0};
    } else {
        note = note_successor(p, a, to);
    }
    if (note->author == NULL) {
        note->author = mu_xstrdup(p->deployment->author);
    }
    note->made_by = p->deployment->id;
    note->is_undo = p->command->type == MU_CMD_DEPLOYMENT_STOP;
    note->owes_jobs = c->owes_jobs;
    note->has_earlier_image = digests_gets_earlier_image(a, to, origin_of(p, to->id));
}

/* The apps of a cancelled deployment that get no new version. */
static void
note_stopped(const struct scheduler *s, struct proposal *p, const struct deployment *d)
{
    for (size_t i = 0; i < d->change_count; i++) {
        const struct sched_app *a = app_get(s, d->changes[i].app_id);
        if (a == NULL || a->def == NULL || proposal_has_app(p, a->id)) {
            continue;
        }
        enum mu_release result = version_notes_result(a);
        if (result != MU_RELEASE_SUCCEEDED) {
            note_left(p, a)->stopped = result;
        }
    }
}

/* Older versions need numbers below those of the present ones. So all versions of the app
 * are numbered anew. p->older is ascending, and older than the current version. */
static void note_older(struct proposal *p, const struct sched_app *a)
{
    uint32_t number = 0;
    size_t next = 0;
    for (size_t i = 0; i < a->versions.count; i++) {
        for (; next < p->older.count &&
               p->older.v[next]->version_ms < a->versions.v[i]->version_ms;
             next++) {
            add_note(p, p->older.v[next])->number = ++number;
        }
        version_notes_again(p, a, i)->number = ++number;
    }
}

void version_notes_propose(const struct scheduler *s, struct proposal *p)
{
    const struct deployment *d = p->deployment;
    for (size_t i = 0; d != NULL && i < d->change_count; i++) {
        if (d->changes[i].to != NULL) {
            note_change(p, app_get(s, d->changes[i].app_id), &d->changes[i]);
        }
    }
    for (size_t i = 0; i < p->cancelled.count; i++) {
        note_stopped(s, p, deployment_get(s, p->cancelled.v[i].s));
    }
    if (p->older.count > 0 && !p->changes_tree) {
        note_older(p, app_get(s, p->older.v[0]->id));
    }
}

void version_notes_record(const struct proposal *p, struct record_list *out)
{
    for (size_t i = 0; i < p->noted.count; i++) {
        record_version(out, p->noted.v[i].app, false);
        out->v[out->count - 1].note = p->noted.v[i].note;
        out->v[out->count - 1].note.author = mu_xstrdup(p->noted.v[i].note.author);
        out->v[out->count - 1].note.failure =
            release_failure_copy(p->noted.v[i].note.failure);
    }
}

void version_notes_apply(struct scheduler *s, const struct proposal *p)
{
    for (size_t i = 0; i < p->noted.count; i++) {
        const struct noted_version *n = &p->noted.v[i];
        releases_note(app_get(s, n->app->id), n->app->version_ms, &n->note);
    }
    for (size_t i = 0; i < p->noted.count; i++) {
        const char *id = p->noted.v[i].app->id;
        if (i == 0 || strcmp(id, p->noted.v[i - 1].app->id) != 0) {
            releases_settle(app_get(s, id));
        }
    }
}
