/* See booking.h. */
#include "releases/booking.h"

#include <muster/notices.h>

#include "apps/app_secrets.h"
#include "codec_records.h"
#include "kit/texts.h"
#include "notes.h"
#include "previews/parents.h"
#include "recorder.h"

/* Each project takes a survey while all clients wait. Further ones catch up later, and
 * then lack the release's secrets and origins. */
enum { BOOKED_PROJECTS_MAX = 64 };

static void list_projects_of(const struct rel_record *r, struct mu_strings *out)
{
    for (size_t i = 0; i < r->changes.ids.count; i++) {
        struct mu_strings around = {0};
        prj_projects_around(r->changes.ids.v[i], &around);
        for (size_t k = 0; k < around.count; k++) {
            mu_strings_add(out, around.v[k]);
        }
        mu_strings_release(&around);
    }
    /* The release may change only a secret. */
    if (r->label.project != NULL) {
        mu_strings_add(out, r->label.project);
    }
    plug_texts_sort(out);
}

void rel_booking_update(const struct rel_record *r, rel_booking_cb cb)
{
    struct mu_strings projects = {0};
    list_projects_of(r, &projects);
    for (size_t i = 0; i < projects.count; i++) {
        struct prj_project *j = prj_project_get(r->p, projects.v[i]);
        if (i < BOOKED_PROJECTS_MAX && prj_catch_up(r->p, j) == 0 && cb != NULL) {
            cb(r, j);
            prj_records_write(r->p, j, NULL);
        }
        prj_look_within(r->p, j, 0);
    }
    mu_strings_release(&projects);
}

static const struct prj_book *find_innermost_book(struct prj *p, const char *id)
{
    mu_auto_free char *project = prj_innermost_project(id);
    struct prj_project *j = project != NULL ? mu_omap_get(&p->projects, project) : NULL;
    return j != NULL && prj_records_read(p, j) == 0 ? &j->book : NULL;
}

static const struct prj_member *find_member(struct prj *p, const char *id)
{
    const struct prj_book *b = find_innermost_book(p, id);
    return b != NULL ? prj_book_member(b, id) : NULL;
}

const char *rel_booking_origin(struct prj *p, const char *id)
{
    const struct prj_member *m = find_member(p, id);
    return m != NULL ? m->origin : NULL;
}

static void begin_in_book(const struct rel_record *r, struct prj_project *j)
{
    if (prj_label_in(&r->label, j->id).kind != PRJ_EDIT) {
        prj_book_expect(&j->book, &r->label, r->at_ms);
    }
}

void rel_booking_begin(struct rel_record *r)
{
    rel_booking_update(r, begin_in_book);
    for (size_t i = 0; i < r->changes.jobs.count; i++) {
        const struct prj_member *m = find_member(r->p, r->changes.jobs.v[i].after->id);
        r->changes.jobs.v[i].was_stopped =
            m != NULL && m->is_stopped && r->label.kind == PRJ_APPLY;
    }
}

static void commit_in_book(const struct rel_record *r, struct prj_project *j)
{
    if (prj_are_in_inner_previews(j, &r->changes.ids)) {
        return;
    }
    const struct prj_label label = prj_label_in(&r->label, j->id);
    for (size_t i = 0; i < r->changes.secrets.count; i++) {
        if (prj_is_secret_of(j->id, r->changes.secrets.v[i].name)) {
            prj_book_record_secret(&j->book, &label, &r->changes.secrets.v[i], r->at_ms);
        }
    }
    for (size_t i = 0; i < r->changes.origins.count; i++) {
        const struct mu_pair *origin = &r->changes.origins.v[i];
        mu_auto_free char *project = prj_innermost_project(origin->key);
        if (project != NULL && strcmp(project, j->id) == 0 &&
            !prj_book_record_origin(&j->book, &label, origin->key, origin->value)) {
            mu_text_set(
                &j->book.problem,
                "The project has too many files and variables to record them all.");
        }
    }
}

void rel_booking_commit(const struct rel_record *r)
{
    if (r->label.kind == PRJ_APPLY) {
        prj_on_unchanged(r->p, PRJ_NOTE_LISTING, r->label.author, &r->changes.ids,
                         &r->changes.secret_names);
    }
    rel_booking_update(r, commit_in_book);
}

static struct prj_release *find_release_of(const struct rel_record *r,
                                           const struct prj_book *b)
{
    for (size_t i = b->releases.count; i-- > 0;) {
        if (plug_same_text(b->releases.v[i].record, r->label.id.s)) {
            return &b->releases.v[i];
        }
    }
    return NULL;
}

static bool is_own_compose_release(const struct rel_record *r,
                                   const struct prj_project *j)
{
    if (r->label.project == NULL) {
        mu_auto_free char *project =
            r->changes.origins.count > 0
                ? prj_innermost_project(r->changes.origins.v[0].key)
                : NULL;
        return plug_same_text(project, j->id);
    }
    return prj_has_origins(&j->book) && plug_same_text(r->label.project, j->id);
}

/* The history has a line for each service. This one adds the number and the commit. */
static void tell_history_of_release(const struct rel_record *r,
                                    const struct prj_project *j)
{
    static const char *const outcomes[REL_RESULT_COUNT] = {
        [REL_SUCCEEDED] = "was deployed", /* see prj_tell_late_failure() */
        [REL_FAILED] = "has failed",
        [REL_ROLLED_BACK] = "has failed, and was rolled back",
        [REL_REPLACED] = "was replaced by a later change"};
    const struct prj_release *release = find_release_of(r, &j->book);
    const char *outcome = outcomes[r->state.result];
    if (release == NULL || outcome == NULL || !is_own_compose_release(r, j)) {
        return;
    }
    if (release->outcome == PRJ_FLAWED) {
        outcome = outcomes[REL_FAILED];
    }
    mu_auto_free char *commit =
        release->commit != NULL
            ? mu_xasprintf(" Commit %.7s%s%s", release->commit,
                           release->subject != NULL ? ": " : ".",
                           release->subject != NULL ? release->subject : "")
            : NULL;
    mu_auto_free char *text =
        mu_xasprintf("Release %u of the project %s %s.%s", release->number, j->id + 1,
                     outcome, commit != NULL ? commit : "");
    const struct mu_notice notice = {sizeof(notice), "change", text, j->id,
                                     .principal = r->label.author};
    mu_notice_tell(r->p->host, &notice);
}

static void finish_in_book(const struct rel_record *r, struct prj_project *j)
{
    if (r->state.result == REL_ROLLED_BACK || r->state.result == REL_REFUSED) {
        prj_book_record_revert(&j->book, &r->label, r->state.result == REL_REFUSED);
    }
    tell_history_of_release(r, j);
    if (r->problem != NULL) {
        mu_text_set(
            &j->book.problem,
            "The last release could not delete or restore some jobs or secrets, because "
            "others need them or have changed them. Deploy the files again.");
    } else if (r->state.result == REL_REFUSED && r->label.kind == PRJ_ROLLBACK) {
        mu_text_set(
            &j->book.problem,
            "The last rollback was refused. Repeat it, or deploy the earlier files.");
    }
}

void rel_booking_finish(const struct rel_record *r)
{
    rel_booking_update(r, finish_in_book);
}

static void amend_release(struct prj *p,
                          struct prj_project *j,
                          struct prj_release *release,
                          rel_release_cb cb,
                          void *arg)
{
    bool had_succeeded = release->outcome == PRJ_SUCCEEDED;
    cb(arg, &j->book, release);
    prj_records_write(p, j, NULL);
    if (had_succeeded) {
        prj_tell_late_failure(p, j, release);
    }
}

void rel_booking_each_release(const struct rel_record *r, rel_release_cb cb, void *arg)
{
    mu_omap_foreach (e, &r->p->projects) {
        struct prj_project *j = e->value;
        if (prj_records_read(r->p, j) < 0 || find_release_of(r, &j->book) == NULL ||
            prj_catch_up(r->p, j) < 0) {
            continue;
        }
        struct prj_release *release = find_release_of(r, &j->book);
        if (release != NULL) {
            amend_release(r->p, j, release, cb, arg);
        }
    }
}

bool rel_booking_each_of_deployment(struct prj *p,
                                    const char *deployment,
                                    const char *author,
                                    rel_release_cb cb,
                                    void *arg)
{
    bool has_any = false;
    mu_omap_foreach (e, &p->projects) {
        struct prj_project *j = e->value;
        if (prj_records_read(p, j) < 0 || prj_catch_up(p, j) < 0) {
            continue;
        }
        for (size_t i = 0; i < j->book.releases.count; i++) {
            struct prj_release *release = &j->book.releases.v[i];
            if (plug_same_text(release->deployment, deployment) &&
                plug_same_text(release->author, author)) {
                amend_release(p, j, release, cb, arg);
                has_any = true;
            }
        }
    }
    return has_any;
}

bool rel_booking_is_outdated(const struct rel_record *r)
{
    /* A group around the project also sees the deploys of its neighbours. */
    for (size_t i = 0; i < r->changes.ids.count; i++) {
        const struct prj_book *b = find_innermost_book(r->p, r->changes.ids.v[i]);
        if (b != NULL && b->intent.is_announced && b->intent.at_ms > r->at_ms) {
            return true;
        }
    }
    return false;
}
