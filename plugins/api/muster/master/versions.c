/* See versions.h. */
#include "master/versions.h"

#include <stdlib.h>

#include <muster/time.h>

#include "apps/compose/wording.h"
#include "apps/rollback/protection.h"
#include "base/parse.h"
#include "containers/images/pins.h"
#include "definitions/changes/codec_differences.h"
#include "definitions/changes/codec_service_keys.h"
#include "interfaces/projects.h"
#include "kit/alloc.h"
#include "kit/json_members.h"
#include "kit/no_work.h"
#include "master/leader.h"
#include "releases/digests.h"
#include "releases/outcome.h"
#include "requests/answers.h"
#include "requests/arguments.h"
#include "rights/walls.h"
#include "verdict/rollback.h"

/* Both arrays begin with the oldest version. */
struct versions {
    struct kept_version {
        const struct mu_app *app;
        uint32_t number;
        enum mu_release release;
        struct json_t *configuration;
        /* What a rollback to this version deploys. `back_configuration` is NULL if that
         * is `app` itself. */
        const struct mu_app *back;
        struct json_t *back_configuration;
        char *author;
        bool is_judged;
        struct mu_evidence evidence;
    } * v;
    struct mst_version *facts;
    size_t count, missing;
    const struct plug_viewer *viewer;
};

static void keep_version(void *arg, const void *row)
{
    struct versions *all = arg;
    const struct mu_app_row *r = row;
    size_t i = --all->missing;
    struct mu_app *shown = plug_app_shown(all->viewer, r->app);
    if (i == all->count - 1) {
        /* If the records are still loading, the response lists a lost domain as a change.
         */
        (void)plug_projects_complete_owners(all->viewer->host, &shown);
    }
    struct kept_version *v = &all->v[i];
    *v = (struct kept_version){
        .app = shown,
        .number = r->number,
        .release = r->ended_unready ? MU_RELEASE_FAILED : r->release,
        .configuration = mrt_configuration_create(shown),
        .author = mu_xstrdup(r->author),
        .is_judged = r->evidence != NULL,
        .evidence = r->evidence != NULL ? *r->evidence : (struct mu_evidence){0}};
    /* The current version is the first row. */
    v->back = plug_protected_version(shown, all->v[all->count - 1].app, NULL, NULL);
    v->back_configuration = v->back != shown ? mrt_configuration_create(v->back) : NULL;
    all->facts[i] = (struct mst_version){i, r->is_known_good};
}

static struct json_t *back_configuration_of(const struct kept_version *v)
{
    return v->back != v->app ? v->back_configuration : v->configuration;
}

/* Returns the number of versions, or the error of the query. */
static int
read_versions(const struct plug_viewer *v, const char *id, struct versions *out)
{
    uint32_t view = MU_Q_APP_VERSIONS;
    int rc = plug_view(v, view, id, plug_ignore_row, NULL);
    if (rc == MU_E_NOT_FOUND) {
        view = MU_Q_POD_VERSIONS;
        rc = plug_view(v, view, id, plug_ignore_row, NULL);
    }
    if (rc <= 0) {
        return rc;
    }
    out->viewer = v;
    out->count = out->missing = (size_t)rc;
    out->v = plug_alloc_array(out->count, sizeof(*out->v));
    out->facts = plug_alloc_array(out->count, sizeof(*out->facts));
    (void)plug_view(v, view, id, keep_version, out); /* the same rows again */
    for (size_t i = 0; i < out->count; i++) {
        for (size_t k = i; k-- > 0 && out->facts[i].configuration == i;) {
            if (mrt_configuration_equal(back_configuration_of(&out->v[k]),
                                        back_configuration_of(&out->v[i])) &&
                mu_pairs_equal(&out->v[k].app->image_digests,
                               &out->v[i].app->image_digests)) {
                out->facts[i].configuration = out->facts[k].configuration;
            }
        }
    }
    return rc;
}

static void release_versions(struct versions *all)
{
    for (size_t i = 0; i < all->count; i++) {
        mu_app_unref(all->v[i].app);
        mu_app_unref(all->v[i].back);
        mrt_configuration_destroy(all->v[i].back_configuration);
        free(all->v[i].author);
        mrt_configuration_destroy(all->v[i].configuration);
    }
    free(all->v);
    free(all->facts);
}

static const char *release_name(enum mu_release release)
{
    switch (release) {
    case MU_RELEASE_RUNNING:
        return "running";
    case MU_RELEASE_SUCCEEDED:
        return "succeeded";
    case MU_RELEASE_FAILED:
        return "failed";
    case MU_RELEASE_CANCELLED:
        return "cancelled";
    case MU_RELEASE_UNKNOWN:
        break;
    }
    return NULL;
}

/* A tag has moved. If the name of the image has changed, that says enough. */
static void write_digest_changes(struct mu_jw *w,
                                 const struct mu_app *before,
                                 const struct mu_app *after)
{
    for (size_t i = 0; i < plug_image_count(after) && i < plug_image_count(before); i++) {
        const struct plug_image x = plug_image_at(before, i), y = plug_image_at(after, i);
        if (x.digest != NULL && y.digest != NULL && strcmp(x.name, y.name) == 0 &&
            strcmp(x.digest, y.digest) != 0) {
            mu_auto_free char *member =
                plug_format("digest%s%s", after->pod != NULL ? "." : "", y.part);
            mu_jw_object_begin(w);
            mu_jw_kv_string(w, "member", member);
            mu_jw_kv_string(w, "before", x.digest);
            mu_jw_kv_string(w, "after", y.digest);
            mu_jw_object_end(w);
        }
    }
}

static void write_changes(struct mu_jw *w,
                          const struct kept_version *before,
                          const struct kept_version *after)
{
    plug_kv_array(w, "changes");
    mrt_differences_write(w, before->configuration, after->configuration);
    write_digest_changes(w, before->app, after->app);
    if (before->app->instances != after->app->instances) {
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "member", "instances");
        mu_jw_kv_int(w, "before", before->app->instances);
        mu_jw_kv_int(w, "after", after->app->instances);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

static void
write_losses(struct mu_jw *w, const struct mu_app *from, const struct mu_app *to)
{
    struct mu_strings lost = {0};
    plug_protection_lost(from, to, &lost);
    plug_kv_array(w, "warnings");
    for (size_t i = 0; i < lost.count; i++) {
        mu_jw_string(w, lost.v[i]);
    }
    mu_jw_array_end(w);
    mu_strings_release(&lost);
}

struct kept_members {
    struct mu_jw *w;
    bool has_backup;
};

static void
write_kept_member(void *arg, const char *member, struct json_t *old, struct json_t *kept)
{
    struct kept_members *m = arg;
    (void)old;
    (void)kept;
    /* `backup` stays as a whole, so one name stands for its many members. */
    if (strncmp(member, "backup.", strlen("backup.")) != 0) {
        mu_jw_string(m->w, member);
    } else if (!m->has_backup) {
        mu_jw_string(m->w, "backup");
        m->has_backup = true;
    }
}

static void write_kept(struct mu_jw *w, struct json_t *old, struct json_t *deployed)
{
    plug_kv_array(w, "kept");
    mrt_differences_each(old, deployed, write_kept_member,
                         &(struct kept_members){.w = w});
    mu_jw_array_end(w);
}

/* What a rollback from `present` to v would do. */
static void write_way_back(struct mu_jw *w,
                           const struct kept_version *present,
                           const struct kept_version *v)
{
    plug_kv_object(w, "way_back");
    plug_kv_array(w, "changes");
    mrt_differences_write(w, present->configuration, back_configuration_of(v));
    write_digest_changes(w, present->app, v->back);
    mu_jw_array_end(w);
    write_kept(w, v->configuration, back_configuration_of(v));
    write_losses(w, present->app, v->back);
    plug_kv_object(w, "definition");
    mrt_whole_write(w, v->back);
    mu_jw_object_end(w);
    mu_jw_object_end(w);
}

static void
write_version(struct mu_jw *w, const struct versions *all, size_t i, bool has_definition)
{
    size_t restored = mst_restored_version(all->facts, all->count, i);
    mu_jw_object_begin(w);
    mu_jw_kv_int(w, "number", all->v[i].number);
    mst_write_time(w, "version", all->v[i].app->version_ms);
    plug_kv_optional(w, "author", all->v[i].author);
    plug_kv_optional(w, "release", release_name(all->v[i].release));
    mu_jw_kv_bool(w, "known_good", all->facts[i].is_known_good);
    if (all->v[i].release == MU_RELEASE_FAILED) {
        mst_write_release_failure(w, "failure", all->viewer, all->v[i].app,
                                  all->v[i].app->version_ms);
    }
    if (all->v[i].is_judged) {
        mu_jw_key(w, "traffic");
        mst_write_evidence(w, all->v[i].app, &all->v[i].evidence);
    }
    if (restored < all->count) {
        mu_jw_kv_int(w, "restores", all->v[restored].number);
        write_kept(w, all->v[restored].configuration, all->v[i].configuration);
        write_losses(w, all->v[i - 1].app, all->v[i].app);
    }
    mst_write_images(w, all->v[i].app);
    if (i > 0) {
        write_changes(w, &all->v[i - 1], &all->v[i]);
    }
    if (has_definition && i > 0 && plug_is_project_service(all->v[i].app)) {
        mu_auto_free char *summary =
            mrt_service_summary_of_apps(all->v[i - 1].app, all->v[i].app);
        mu_jw_kv_string(w, "summary", summary);
    }
    if (has_definition) {
        plug_kv_object(w, "definition");
        mrt_whole_write(w, all->v[i].app);
        mu_jw_object_end(w);
        write_way_back(w, &all->v[all->count - 1], &all->v[i]);
    }
    mu_jw_object_end(w);
}

/* `text` is a number or a time. Returns all->count if no version has it. */
static size_t find_version(const struct versions *all, const char *text)
{
    uint64_t number = 0;
    int64_t version_ms = 0;
    if (mu_parse_u64(text, &number, NULL) < 0 &&
        mu_time_parse(text, &version_ms, NULL) < 0) {
        return all->count;
    }
    size_t i = 0;
    while (i < all->count && all->v[i].number != number &&
           all->v[i].app->version_ms != version_ms) {
        i++;
    }
    return i;
}

static void answer_versions(struct mst *m,
                            struct mu_http_exchange *x,
                            const struct versions *all,
                            const char *wanted)
{
    struct mst_object o;
    bool is_one = wanted[0] != '\0';
    size_t one = is_one ? find_version(all, wanted) : 0;
    if (one == all->count) {
        mst_refuse(m, x, 404, "%s has no version '%.64s'.", all->v[0].app->id, wanted);
        return;
    }
    mst_object_begin(&o);
    plug_kv_array(&o.w, "versions");
    for (size_t i = all->count; i-- > 0;) {
        if (!is_one || i == one) {
            write_version(&o.w, all, i, is_one);
        }
    }
    mu_jw_array_end(&o.w);
    size_t good = mst_rollback_version(all->facts, all->count);
    if (good < all->count) {
        mu_jw_kv_int(&o.w, "rollback", all->v[good].number);
    }
    mst_object_reply(&o, m, x);
}

void mst_on_versions(void *arg,
                     struct mu_http_exchange *x,
                     const struct mu_http_request *req)
{
    struct mst *m = arg;
    char wanted[MST_TEXT_MAX];
    struct plug_viewer viewer;
    struct versions all = {0};
    if (!mst_lead(m, x, mst_on_versions) || !mst_get_text(m, x, "version", wanted)) {
        return;
    }
    char *id = plug_format("/%s", req->params[0]);
    mst_viewer_init(m, req, &viewer);
    int rc = read_versions(&viewer, id, &all);
    if (rc > 0) {
        answer_versions(m, x, &all, wanted);
    } else if (rc == 0 || rc == MU_E_NOT_FOUND) {
        mst_refuse(m, x, 404, "App '%s' does not exist.", id);
    } else {
        mst_refuse_code(m, x, rc);
    }
    release_versions(&all);
    free(id);
}
