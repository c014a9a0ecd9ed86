/* See recorder.h. */
#include "recorder.h"

#include <muster/notices.h>

#include "codec_records.h"
#include "images/users.h"
#include "kit/texts.h"
#include "previews/expiry.h"
#include "previews/parents.h"
#include "releases/record.h"

enum { PARTIAL_LOOK_MS = 2000 };

struct recording {
    struct prj *p;
    struct prj_project *j;
    int64_t now_ms;
    MU_VEC(struct prj_fact) facts;
    struct mu_strings gone; /* owns the ids of the facts about deleted members */
};

/* ---- facts ---- */

static const struct prj_note *last_note_about(const struct prj_project *j, const char *id)
{
    for (size_t i = j->notes.count; i-- > 0;) {
        const struct prj_note *n = &j->notes.v[i];
        if (n->type <= PRJ_NOTE_JOB && !n->has_failed && plug_is_listed(&n->ids, id)) {
            return n;
        }
    }
    return NULL;
}

/* After a failover, only the running deployment knows the author of a deletion. */
static void describe_deletion(const struct recording *w, struct prj_fact *f)
{
    const struct prj_note *n = last_note_about(w->j, f->id);
    for (size_t i = 0; i < w->j->survey.deployments.count; i++) {
        const struct prj_deployment *d = &w->j->survey.deployments.v[i];
        if (plug_is_listed(&d->affected, f->id)) {
            f->at_ms = d->version_ms;
            f->author = d->author;
            f->deployment = d->id;
        }
    }
    if (n != NULL) {
        f->at_ms = n->at_ms;
        f->author = n->author;
        f->deployment = n->deployment;
    }
}

/* Only the version that has failed names the deployment that takes all apps back. */
static const char *find_undone(const struct prj_survey *s, const char *deployment)
{
    for (size_t i = 0; deployment != NULL && i < s->apps.count; i++) {
        for (size_t k = 0; k < s->apps.v[i].versions.count; k++) {
            const struct prj_version *v = &s->apps.v[i].versions.v[k];
            if (plug_same_text(v->rollback_id, deployment)) {
                return v->made_by;
            }
        }
    }
    return NULL;
}

/* The runner has the books catch up at the end of each phase that changes jobs. */
static const struct rel_record *find_record_of_job(const struct prj *p,
                                                   const struct prj_fact *f)
{
    for (size_t i = p->releases.count; i-- > 0;) {
        const struct rel_record *r = p->releases.v[i];
        bool is_pruned = r->state.phase == REL_PRUNING && f->event == PRJ_DELETED &&
                         mu_pairs_get(&r->pruned, f->id) != NULL;
        if (is_pruned ||
            (rel_is_writing(&r->state) && rel_record_job(r, f->id) != NULL)) {
            return r;
        }
    }
    return NULL;
}

/* A change that a release record has made needs no guess about its release. */
static void label_fact(const struct recording *w, struct prj_fact *f)
{
    const struct rel_record *r = rel_record_get(w->p, f->deployment);
    /* Only a request to the job API leaves a note. */
    if (f->id != NULL && prj_is_job(f->id) && f->source == PRJ_CHANGE) {
        r = find_record_of_job(w->p, f);
        f->is_revert = r != NULL && r->state.phase == REL_REVERTING;
    }
    if (r != NULL) {
        f->label = prj_label_in(&r->label, w->j->id);
        f->source = f->label.kind;
    }
}

static void add_fact(struct recording *w, struct prj_fact f)
{
    const struct prj_note *own = prj_is_job(f.id) ? last_note_about(w->j, f.id) : NULL;
    if (own != NULL) {
        f.source = own->source;
        f.author = own->author;
    } else if (f.deployment != NULL && f.at_ms > w->p->watching_since_ms) {
        f.source = PRJ_EDIT;
    }
    for (size_t i = 0; !prj_is_job(f.id) && i < w->j->notes.count; i++) {
        const struct prj_note *n = &w->j->notes.v[i];
        if (n->deployment == NULL || n->at_ms != f.at_ms) {
            continue;
        }
        if (n->type == PRJ_NOTE_DEPLOYMENT) {
            f.undoes = n->undoes != NULL ? n->undoes : f.undoes;
        } else {
            f.source = n->source;
            f.is_prelude = n->type == PRJ_NOTE_PRELUDE;
        }
    }
    f.is_in_preview = prj_is_in_inner_preview(w->j, f.id);
    MU_VEC_PUSH(&w->facts, f);
}

/* `old` is NULL if it is not kept. */
static enum prj_event event_between(const struct mu_app *old, const struct mu_app *app)
{
    if (old == NULL || !mu_app_same_config(old, app) ||
        !mu_strings_equal(&old->manual_settings, &app->manual_settings)) {
        return PRJ_UPDATED;
    }
    return old->last_config_ms != app->last_config_ms ? PRJ_RESTARTED : PRJ_SCALED;
}

static void find_app_facts(struct recording *w, const struct prj_app *a)
{
    const struct prj_member *m = prj_book_member(&w->j->book, a->now->id);
    if (m != NULL && m->version_ms == a->now->version_ms) {
        return;
    }
    /* Versions that were imported, or that outlive a deletion, are older than the book's.
     */
    size_t count = 1;
    while (count < a->versions.count &&
           a->versions.v[count].app->version_ms > w->j->book.seen_ms) {
        count++;
    }
    const struct mu_app *old =
        m != NULL && count < a->versions.count ? a->versions.v[count].app : NULL;
    bool is_new =
        m == NULL && (w->j->book.since_ms != 0 || a->versions.v[count - 1].number == 1);
    mu_auto_free char *innermost = prj_innermost_project(a->now->id);
    while (count-- > 0) {
        const struct prj_version *v = &a->versions.v[count];
        bool follows_failure = count + 1 < a->versions.count && v[1].went_back_by_itself;
        add_fact(w, (struct prj_fact){
                        .event = is_new ? PRJ_CREATED : event_between(old, v->app),
                        .id = a->now->id,
                        .author = v->author,
                        .deployment = v->made_by,
                        .at_ms = v->app->version_ms,
                        .count_before = old != NULL ? old->instances : 0,
                        .count = v->app->instances,
                        .undoes = follows_failure ? v[1].made_by : NULL,
                        .failure = follows_failure ? v[1].reason : NULL,
                        .is_in_subgroup = !plug_same_text(innermost, w->j->id)});
        old = v->app;
        is_new = false;
    }
}

/* The note with a job's author and source comes only after the commit. A fact that was
 * recorded earlier would lack both. */
static bool
waits_for_commit(const struct recording *w, const char *id, int64_t version_ms)
{
    const struct prj_sources *from = &w->p->from;
    bool waits =
        prj_is_job(id) && from->jobs->is_storing(from->scheduler, id, version_ms);
    if (waits) {
        prj_look_within(w->p, w->j, PARTIAL_LOOK_MS);
    }
    return waits;
}

static void find_job_fact(struct recording *w, const struct job *job)
{
    const struct prj_member *m = prj_book_member(&w->j->book, job->id);
    struct prj_fact f = {.event = PRJ_CREATED, .id = job->id, .at_ms = job->version_ms};
    if (job->is_once || (m != NULL && m->version_ms == job->version_ms) ||
        waits_for_commit(w, job->id, job->version_ms)) {
        return;
    }
    if (m != NULL) {
        const struct job *old = prj_job_at(w->j, job->id, m->config_ms);
        f.event = old != NULL && prj_jobs_are_alike(old, job, m->is_stopped)
                      ? PRJ_SCALED
                      : PRJ_UPDATED;
    } else if (w->j->book.since_ms == 0 &&
               (!w->p->has_census || last_note_about(w->j, job->id) == NULL)) {
        /* The job may be much older than its version, so no rollback may delete it. */
        f.event = PRJ_FOUND;
    }
    add_fact(w, f);
}

static void find_deletions(struct recording *w)
{
    const struct prj_project *j = w->j;
    for (size_t i = 0; i < j->book.members.count; i++) {
        const char *id = j->book.members.v[i].id;
        bool is_gone = prj_is_job(id) ? w->p->from.jobs != NULL &&
                                            prj_survey_job(&j->survey, id) == NULL
                                      : prj_survey_app(&j->survey, id) == NULL;
        if (is_gone && !waits_for_commit(w, id, j->book.members.v[i].version_ms)) {
            mu_strings_add(&w->gone, id);
            struct prj_fact f = {.event = PRJ_DELETED,
                                 .id = w->gone.v[w->gone.count - 1],
                                 .at_ms = w->now_ms};
            describe_deletion(w, &f);
            add_fact(w, f);
        }
    }
}

/* Within one millisecond: the jobs, the apps, and then the end of their apply. */
static int compare_facts(const void *left, const void *right)
{
    const struct prj_fact *a = left, *b = right;
    if (a->at_ms != b->at_ms) {
        return a->at_ms < b->at_ms ? -1 : 1;
    }
    if (a->id == NULL || b->id == NULL) {
        return (a->id == NULL) - (b->id == NULL);
    }
    int order = prj_is_job(b->id) - prj_is_job(a->id);
    return order != 0 ? order : strcmp(a->id, b->id);
}

static void record_facts(struct recording *w)
{
    struct prj_project *j = w->j;
    for (size_t i = 0; i < j->survey.apps.count; i++) {
        find_app_facts(w, &j->survey.apps.v[i]);
    }
    for (size_t i = 0; i < j->survey.jobs.count; i++) {
        find_job_fact(w, j->survey.jobs.v[i].now);
    }
    find_deletions(w);
    for (size_t i = 0; i < j->notes.count; i++) {
        const struct prj_note *n = &j->notes.v[i];
        const struct prj_fact f = {.event = PRJ_CLOSED,
                                   .source = n->source,
                                   .author = n->author,
                                   .deployment = n->deployment,
                                   .at_ms = n->at_ms};
        if (n->type == PRJ_NOTE_CLOSING && !prj_are_in_inner_previews(j, &n->ids)) {
            MU_VEC_PUSH(&w->facts, f);
        }
    }
    if (w->facts.count > 1) {
        qsort(w->facts.v, w->facts.count, sizeof(*w->facts.v), compare_facts);
    }
    for (size_t i = 0; i < w->facts.count; i++) {
        struct prj_fact *f = &w->facts.v[i];
        /* The search is long, and only an automatic rollback lacks its author for sure.
         */
        if (f->undoes == NULL && f->source == PRJ_CHANGE && f->author == NULL &&
            w->facts.count - i <= PRJ_MEMBERS_MAX) {
            f->undoes = find_undone(&j->survey, f->deployment);
        }
        label_fact(w, f);
        prj_book_record(&j->book, f);
    }
    MU_VEC_RELEASE(&w->facts);
    mu_strings_release(&w->gone);
}

/* ---- what an apply has left ---- */

static void record_apply(const struct recording *w, const struct prj_note *n)
{
    struct prj_book *b = &w->j->book;
    bool has_stopped_app = false, has_paused_job = false;
    for (size_t i = 0; i < b->members.count; i++) {
        struct prj_member *m = &b->members.v[i];
        const struct prj_app *a = prj_survey_app(&w->j->survey, m->id);
        bool is_listed = plug_is_listed(&n->ids, m->id);
        /* A service that has left its file may be a database under its old name. */
        bool has_left =
            a != NULL && prj_is_of_compose(a->now) && plug_is_listed(&n->unlisted, m->id);
        if (is_listed && (n->deployment == NULL || m->version_ms <= n->at_ms)) {
            m->applied_ms = m->version_ms;
        } else if (has_left) {
            m->applied_ms = 0;
        }
        if (is_listed || has_left) {
            m->count = a != NULL ? a->now->instances : 0;
            m->is_stopped = false;
        }
        has_stopped_app |= m->is_stopped && a != NULL;
        has_paused_job |= m->is_stopped && a == NULL && m->applied_ms == 0;
    }
    for (size_t i = 0; i < n->secrets.count; i++) {
        mu_auto_free char *version = prj_secret_current(&w->p->from, n->secrets.v[i]);
        if (version != NULL) {
            mu_pairs_set(&b->secrets, n->secrets.v[i], version);
        }
    }
    /* The file knows nothing of the jobs that were made by hand. */
    if (has_paused_job && !has_stopped_app) {
        prj_book_set_chore(b, PRJ_RESUME_JOBS, n->author);
    }
}

/* Has a release record made this version current, or is one about to? */
static bool
is_version_of_release(const struct recording *w, const char *name, const char *version)
{
    for (size_t i = 0; i < w->j->book.releases.count; i++) {
        const struct prj_secret_change *c =
            prj_secret_change_get(&w->j->book.releases.v[i].secrets, name);
        if (c != NULL &&
            (strcmp(c->before, version) == 0 || strcmp(c->after, version) == 0)) {
            return true;
        }
    }
    for (size_t i = 0; i < w->p->releases.count; i++) {
        const struct prj_secret_change *c =
            prj_secret_change_get(&w->p->releases.v[i]->changes.secrets, name);
        if (c != NULL &&
            (strcmp(c->before, version) == 0 || strcmp(c->after, version) == 0)) {
            return true;
        }
    }
    return false;
}

/* A secret is no longer the file's once somebody has given it another value. */
static void settle_secrets(const struct recording *w)
{
    struct mu_pairs *all = &w->j->book.secrets, kept = {0};
    for (size_t i = 0; i < all->count; i++) {
        mu_auto_free char *version = prj_secret_current(&w->p->from, all->v[i].key);
        if (plug_same_text(version, all->v[i].value) ||
            (version != NULL && is_version_of_release(w, all->v[i].key, version))) {
            mu_pairs_add(&kept, all->v[i].key, version);
        }
    }
    mu_pairs_release(all);
    *all = kept;
}

/* The marks are stored before their commands, which may have failed. */
static void settle_stops(struct prj_project *j)
{
    for (size_t i = 0; i < j->book.members.count; i++) {
        struct prj_member *m = &j->book.members.v[i];
        const struct prj_app *a = prj_survey_app(&j->survey, m->id);
        const struct job *job = a == NULL ? prj_survey_job(&j->survey, m->id) : NULL;
        if (a != NULL ? a->now->instances > 0 && !a->now->holds_only
                      : job != NULL && job->schedule.is_enabled) {
            m->is_stopped = false;
            j->book.is_down = false;
        }
    }
}

/* ---- outcomes ---- */

static bool is_own_version(const struct prj_version *v, const struct prj_release *r)
{
    return r->deployment != NULL ? plug_same_text(v->made_by, r->deployment)
                                 : v->app->version_ms == r->version_ms;
}

/* Returns false if the release has no version that is kept. */
static bool judge_by_versions(const struct prj_survey *s, struct prj_release *r)
{
    bool has[MU_RELEASE_CANCELLED + 1] = {false}, has_any = false;
    mu_text_set(&r->reason, NULL);
    for (size_t i = 0; i < s->apps.count; i++) {
        for (size_t k = 0; k < s->apps.v[i].versions.count; k++) {
            const struct prj_version *v = &s->apps.v[i].versions.v[k];
            bool is_own = is_own_version(v, r);
            if (is_own && v->result < MU_COUNT_OF(has)) {
                has[v->result] = has_any = true;
            }
            if (is_own && v->reason != NULL) {
                mu_text_set(&r->reason, v->reason);
            }
        }
    }
    r->outcome = has[MU_RELEASE_FAILED]      ? PRJ_FAILED
                 : has[MU_RELEASE_CANCELLED] ? PRJ_CANCELLED
                 : has[MU_RELEASE_UNKNOWN]   ? PRJ_UNKNOWN
                                             : PRJ_SUCCEEDED;
    return has_any;
}

static void judge_by_events(const struct prj_project *j, struct prj_release *r)
{
    for (size_t i = 0; i < r->changes.count; i++) {
        if (r->changes.v[i].event != PRJ_DELETED && !prj_is_job(r->changes.v[i].id)) {
            r->outcome = PRJ_UNKNOWN;
        }
    }
    for (size_t i = 0; r->deployment != NULL && i < j->notes.count; i++) {
        if (j->notes.v[i].type == PRJ_NOTE_DEPLOYMENT &&
            plug_same_text(j->notes.v[i].deployment, r->deployment)) {
            r->outcome = j->notes.v[i].has_failed ? PRJ_CANCELLED : PRJ_SUCCEEDED;
        }
    }
}

static void judge_partial(const struct recording *w, struct prj_release *r)
{
    const struct prj_intent *in = &w->j->book.intent;
    bool may_go_on =
        in->number == r->number &&
        (w->now_ms - in->at_ms < PRJ_ANNOUNCED_MS ||
         (r->changes.count > 0 && prj_is_being_applied(w->p, r->changes.v[0].id)));
    r->outcome = may_go_on ? PRJ_RUNNING : PRJ_INTERRUPTED;
    if (may_go_on) {
        prj_look_within(w->p, w->j, PARTIAL_LOOK_MS);
    } else {
        mu_text_set(
            &r->reason,
            "The client exited before it had changed the services. Repeat the command.");
    }
}

static void judge_release(const struct recording *w, struct prj_release *r)
{
    const struct prj_survey *s = &w->j->survey;
    if (!judge_by_versions(s, r)) {
        judge_by_events(w->j, r);
    }
    for (size_t i = 0; i < s->deployments.count; i++) {
        if (plug_same_text(s->deployments.v[i].id, r->deployment)) {
            r->outcome =
                s->deployments.v[i].phase == MU_PHASE_PAUSED ? PRJ_PAUSED : PRJ_RUNNING;
        }
    }
    const struct rel_record *record = rel_record_get(w->p, r->record);
    if (record != NULL && record->state.phase == REL_CHANGING) {
        r->outcome = PRJ_RUNNING;
    }
    for (size_t i = 0; r->outcome == PRJ_FAILED && i < r->changes.count; i++) {
        const struct prj_app *a = prj_survey_app(s, r->changes.v[i].id);
        r->changes.v[i].is_ahead = a != NULL && a->versions.v[0].is_kept_for_data;
    }
    if (r->outcome == PRJ_SUCCEEDED && r->is_undone) {
        r->outcome = PRJ_CANCELLED;
    } else if (r->outcome == PRJ_SUCCEEDED && r->is_partial) {
        judge_partial(w, r);
    }
}

static void find_unready_apps(const struct prj_survey *s, struct prj_release *r)
{
    for (size_t i = 0; i < s->apps.count; i++) {
        for (size_t k = 0; k < s->apps.v[i].versions.count; k++) {
            const struct prj_version *v = &s->apps.v[i].versions.v[k];
            if (v->is_unready && is_own_version(v, r)) {
                prj_release_record_flaw(r, v->app->id);
            }
        }
    }
}

static void end_cancelled_removal(struct prj_book *b, const struct prj_release *r)
{
    if (b->chore != PRJ_REMOVE_PART || !r->is_removal || r->outcome != PRJ_CANCELLED) {
        return;
    }
    /* A later removal has taken over the work of this deployment. */
    for (uint32_t number = r->number + 1; number <= b->last_number; number++) {
        if (prj_book_numbered(b, number)->is_removal) {
            return;
        }
    }
    prj_book_set_chore(b, PRJ_NO_CHORE, NULL);
    mu_text_set(&b->problem,
                "The last removal was cancelled. Repeat it, or start the project.");
}

/* A `stop` during the watch cancels a release, and the next `start` completes it. */
static bool was_completed_later(const struct prj_survey *s, const struct prj_release *r)
{
    bool was = r->outcome == PRJ_CANCELLED && !r->is_undone && !r->is_partial &&
               s->deployments.count == 0;
    bool has_later = false;
    for (size_t i = 0; was && i < r->changes.count; i++) {
        const struct prj_app *a = prj_survey_app(s, r->changes.v[i].id);
        if (a != NULL && r->changes.v[i].count_after > 0) {
            was =
                a->now->instances > 0 && a->versions.v[0].result == MU_RELEASE_SUCCEEDED;
            has_later |= a->now->version_ms > r->version_ms;
        }
    }
    return was && has_later;
}

bool prj_has_origins(const struct prj_book *b)
{
    bool has_origin = false;
    for (size_t i = 0; i < b->members.count; i++) {
        has_origin |= b->members.v[i].origin != NULL;
    }
    return has_origin;
}

void prj_tell_late_failure(struct prj *p,
                           const struct prj_project *j,
                           const struct prj_release *r)
{
    if (r->outcome != PRJ_FLAWED || !prj_has_origins(&j->book)) {
        return;
    }
    mu_auto_free char *text =
        mu_xasprintf("Release %u of the project %s has failed after its deployment.",
                     r->number, j->id + 1);
    const struct mu_notice notice = {sizeof(notice), "change", text, j->id,
                                     .principal = r->author};
    mu_notice_tell(p->host, &notice);
}

static void settle_outcomes(const struct recording *w)
{
    struct prj_project *j = w->j;
    for (size_t i = 0; i < j->book.releases.count; i++) {
        struct prj_release *r = &j->book.releases.v[i];
        bool was_open = r->outcome == PRJ_RUNNING || r->outcome == PRJ_PAUSED;
        bool had_succeeded = r->outcome == PRJ_SUCCEEDED;
        if (was_open) {
            judge_release(w, r);
            end_cancelled_removal(&j->book, r);
        }
        if (r->number == j->book.last_number && was_completed_later(&j->survey, r)) {
            r->outcome = PRJ_SUCCEEDED;
        }
        /* No event reports a late crash, so the next release may be the first look. */
        if (was_open || r->number + 1 >= j->book.last_number) {
            find_unready_apps(&j->survey, r);
        }
        if (had_succeeded) {
            prj_tell_late_failure(w->p, j, r);
        }
    }
}

/* ---- all of it ---- */

static void settle_existence(const struct recording *w)
{
    struct prj_book *b = &w->j->book;
    bool is_awaited = b->intent.is_announced && !b->intent.is_closed &&
                      w->now_ms - b->intent.at_ms < PRJ_ANNOUNCED_MS;
    if (prj_project_exists(w->j)) {
        b->since_ms = b->since_ms != 0 ? b->since_ms : w->now_ms;
    } else if (is_awaited || w->j->operation != NULL ||
               rel_record_in(w->p, w->j->id, REL_WRITING_PHASES) != NULL) {
        prj_look_within(w->p, w->j, PARTIAL_LOOK_MS);
    } else if (!b->preview.is_pending) {
        prj_book_release(b);
    }
}

int prj_catch_up(struct prj *p, struct prj_project *j)
{
    struct recording w = {.p = p, .j = j, .now_ms = p->host->wall_ms(p->host)};
    struct prj_survey older = j->survey;
    int rc = prj_records_read(p, j);
    rc = rc < 0 ? rc : prj_survey_take(&p->from, j->id, &j->survey);
    if (rc < 0) {
        if (rc != MU_E_UNAVAILABLE) {
            prj_notes_clear(j); /* they would pile up */
        }
        return rc;
    }
    record_facts(&w);
    prj_parent_settle(j);
    for (size_t i = 0; i < j->notes.count; i++) {
        const struct prj_note *n = &j->notes.v[i];
        if (n->type == PRJ_NOTE_LISTING ||
            (n->type == PRJ_NOTE_CLOSING && n->source == PRJ_APPLY)) {
            record_apply(&w, n);
        }
    }
    settle_outcomes(&w);
    if (j->operation == NULL) {
        settle_stops(j);
    }
    settle_secrets(&w);
    prj_images_settle(p, j);
    prj_expiry_settle(j, p->restored_ms, prj_clocks_of(p->host));
    settle_existence(&w);
    prj_records_write(p, j, &older);
    prj_notes_clear(j);
    prj_survey_release(&older);
    return 0;
}
