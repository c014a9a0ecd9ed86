/* See setting_owners.h. */
#include "setting_owners.h"

#include "apps/rollback/protection.h"
#include "codec_records.h"
#include "recorder.h"
#include "rights/walls.h"

struct mu_app *prj_with_owners(const struct prj_project *j, const struct mu_app *now)
{
    const struct prj_member *m = prj_book_member(&j->book, now->id);
    return plug_manual_completed(now,
                                 m != NULL ? prj_app_at(j, m->id, m->applied_ms) : NULL);
}

struct mu_app *prj_protected_version(const struct prj_project *j,
                                     const struct mu_app *old,
                                     const struct mu_app *now,
                                     plug_route_taken_cb is_taken,
                                     const void *arg)
{
    PLUG_AUTO_APP *present = prj_with_owners(j, now);
    const struct mu_app *guarded = plug_protected_version(old, present, is_taken, arg);
    struct mu_app *app = mu_app_clone(guarded);
    mu_app_unref(guarded);
    /* The scheduler may have pruned `old`, and would take its domains for new ones. */
    app->sets_owners = true;
    return app;
}

static struct prj_project *innermost_project(struct prj *p, const char *app_id)
{
    mu_auto_free char *id = prj_innermost_project(app_id);
    return id != NULL ? prj_project_get(p, id) : NULL;
}

struct applied_search {
    int64_t version_ms;
    struct mu_app *found;
};

static void find_applied_version(void *arg, const void *row)
{
    struct applied_search *s = arg;
    const struct mu_app *app = ((const struct mu_app_row *)row)->app;
    if (s->found == NULL && app->version_ms == s->version_ms) {
        s->found = mu_app_ref(app);
    }
}

int prj_complete_owners(void *prj, struct mu_app **app)
{
    struct prj *p = prj;
    struct mu_app *now = *app;
    struct prj_project *j =
        plug_manual_is_incomplete(now) ? innermost_project(p, now->id) : NULL;
    if (j == NULL) {
        return 0;
    }
    int rc = prj_records_read(p, j);
    if (rc < 0) {
        /* Damaged records must not prevent every deploy. */
        return rc == MU_E_UNAVAILABLE || rc == MU_E_NOT_LEADER ? MU_E_UNAVAILABLE : 0;
    }
    if (j->notes.count > 0) {
        (void)prj_catch_up(p, j); /* after an error, the stored book still counts */
    }
    const struct prj_member *m = prj_book_member(&j->book, now->id);
    if (m == NULL) {
        return 0;
    }
    /* A new leader has no survey until the job scheduler is ready. */
    struct applied_search s = {.version_ms = m->applied_ms};
    (void)p->from.core->query(p->from.core, MU_Q_APP_VERSIONS, now->id,
                              find_applied_version, &s);
    *app =
        s.found != NULL ? plug_manual_completed(now, s.found) : prj_with_owners(j, now);
    mu_app_unref(s.found);
    mu_app_unref(now);
    return 0;
}
