/* See parents.h. */
#include "previews/parents.h"

#include "apps/applying/previews.h"
#include "definitions/app_id.h"

/* The id of the preview inside the project that has this definition, or NULL. */
static const char *inner_preview_of(const struct prj_project *j, const struct mu_app *app)
{
    const char *preview =
        app != NULL ? mu_pairs_get(&app->labels, PLUG_LABEL_PREVIEW) : NULL;
    bool is_inner =
        preview != NULL && mrt_is_below(preview, j->id) && mrt_is_below(app->id, preview);
    return is_inner ? preview : NULL;
}

bool prj_is_in_inner_preview(const struct prj_project *j, const char *id)
{
    const struct prj_app *app = prj_survey_app(&j->survey, id);
    if (app != NULL) {
        return inner_preview_of(j, app->now) != NULL;
    }
    const struct job *job = prj_survey_job(&j->survey, id);
    if (job != NULL) {
        return inner_preview_of(j, job->task) != NULL;
    }
    const struct prj_member *deleted = prj_book_member(&j->book, id);
    return deleted != NULL && deleted->is_in_preview;
}

bool prj_are_in_inner_previews(const struct prj_project *j, const struct mu_strings *ids)
{
    bool are = ids->count > 0;
    for (size_t i = 0; are && i < ids->count; i++) {
        are = prj_is_in_inner_preview(j, ids->v[i]);
    }
    return are;
}

/* For the releases of 0.5.0, whose members may be gone. */
static bool was_in_inner_preview(const struct prj_project *j, const char *id)
{
    mu_auto_free char *path = prj_path_of(id);
    mu_omap_foreach (e, &j->copies) {
        const struct prj_copy *c = e->value;
        const char *preview = inner_preview_of(j, c->job != NULL ? c->job->task : c->app);
        if (preview != NULL && mrt_is_below(path, preview)) {
            return true;
        }
    }
    return prj_is_in_inner_preview(j, id);
}

/* A leader of 0.5.0 records the changes of previews in the groups around them too. */
static bool has_only_preview_releases(const struct prj_project *j)
{
    bool has_any = false;
    for (size_t i = j->book.releases.count; i-- > 0;) {
        const struct prj_release *r = &j->book.releases.v[i];
        for (size_t k = 0; k < r->changes.count; k++) {
            if (!was_in_inner_preview(j, r->changes.v[k].id)) {
                return false;
            }
            has_any = true;
        }
    }
    return has_any;
}

void prj_parent_settle(struct prj_project *j)
{
    struct prj_book *b = &j->book;
    bool has_own = false;
    for (size_t i = 0; i < b->members.count; i++) {
        b->members.v[i].is_in_preview = prj_is_in_inner_preview(j, b->members.v[i].id);
        has_own |= !b->members.v[i].is_in_preview;
    }
    if (has_own) {
        b->is_preview_parent = false;
    } else if (has_only_preview_releases(j)) {
        while (b->releases.count > 0) {
            prj_book_drop_oldest(b);
        }
        b->is_preview_parent = true;
    } else if (b->members.count > 0 && b->releases.count == 0) {
        b->is_preview_parent = true;
    }
}
