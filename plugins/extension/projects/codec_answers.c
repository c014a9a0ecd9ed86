/* See codec_answers.h. */
#include "codec_answers.h"

#include <errno.h>

#include <muster/time.h>

#include "apps/app_borrows.h"
#include "apps/app_fields.h"
#include "apps/app_secrets.h"
#include "apps/compose/volumes.h"
#include "apps/compose/wording.h"
#include "apps/project_secrets.h"
#include "codec_fields.h"
#include "codec_maintenance.h"
#include "codec_records.h"
#include "codec_summaries.h"
#include "definitions/changes/codec_differences.h"
#include "definitions/changes/codec_digests.h"
#include "definitions/changes/codec_service_keys.h"
#include "definitions/changes/codec_service_summary.h"
#include "definitions/changes/codec_shown.h"
#include "images/users.h"
#include "interfaces/folders.h"
#include "kit/codec_routes.h"
#include "kit/texts.h"
#include "previews/codec_preview.h"
#include "releases/record.h"
#include "removal.h"
#include "rights/walls.h"
#include "rollback.h"
#include "setting_owners.h"
#include "variables.h"

/* All clients wait while definitions are compared. Further changes get no details. */
enum { COMPARISONS_MAX = 60 };

struct answering {
    const struct prj_project *j;
    const struct plug_viewer *v;
    struct mrt_shown shown, shown_keys;
    size_t comparisons;
};

static json_t *optional_text(const char *text)
{
    return text != NULL ? plug_string(text) : NULL;
}

static json_t *optional_number(uint32_t number)
{
    return number != 0 ? json_integer(number) : NULL;
}

static json_t *time_value(int64_t wall_ms)
{
    char text[MU_TIME_TEXT];
    mu_time_format(wall_ms, text);
    return json_string(text);
}

/* ---- differences ---- */

/* Add `changes` to the step, and `keys` for a Compose service. */
static void add_differences(struct answering *a,
                            json_t *step,
                            struct mrt_service before,
                            struct mrt_service after)
{
    struct mu_jw w;
    MU_AUTO_BUF(text, MU_HTTP_BODY_MAX);
    mu_jw_init(&w, &text);
    mu_jw_object_begin(&w);
    mrt_shown_write(&w, &a->shown, before.comparable, after.comparable, false);
    mu_jw_object_end(&w);
    json_auto_t *o = json_loadb(mu_buf_str(&text), text.len, JSON_ALLOW_NUL, NULL);
    json_object_update(step, o);
    if (plug_is_project_service(after.task)) {
        json_object_set_new(step, "keys",
                            mrt_service_keys_create(&a->shown_keys, before, after));
    }
}

static void add_app_differences(struct answering *a,
                                json_t *step,
                                const struct mu_app *before,
                                uint32_t count_before,
                                const struct mu_app *after,
                                uint32_t count)
{
    if (before == NULL || after == NULL || a->comparisons++ >= COMPARISONS_MAX) {
        return;
    }
    PLUG_AUTO_APP *shown_before = plug_app_shown(a->v, before);
    PLUG_AUTO_APP *shown_after = plug_app_shown(a->v, after);
    json_auto_t *x = mrt_comparable_create(shown_before),
                *y = mrt_comparable_create(shown_after);
    json_object_set_new(x, "instances", json_integer(count_before));
    json_object_set_new(y, "instances", json_integer(count));
    if (mrt_digest_changes(before, after)) {
        mrt_digest_add(x, before);
        mrt_digest_add(y, after);
    }
    add_differences(a, step, (struct mrt_service){shown_before, x},
                    (struct mrt_service){shown_after, y});
}

static void add_job_differences(struct answering *a,
                                json_t *step,
                                const struct job *before,
                                const struct job *after)
{
    if (before == NULL || after == NULL || a->comparisons++ >= COMPARISONS_MAX) {
        return;
    }
    PLUG_AUTO_APP *task_before = plug_app_shown(a->v, before->task);
    PLUG_AUTO_APP *task_after = plug_app_shown(a->v, after->task);
    struct job shown_before = *before, shown_after = *after; /* borrow all members */
    shown_before.task = task_before;
    shown_after.task = task_after;
    json_auto_t *x = prj_job_comparable(&shown_before),
                *y = prj_job_comparable(&shown_after);
    add_differences(a, step, (struct mrt_service){task_before, x},
                    (struct mrt_service){task_after, y});
}

static json_t *step_value(const char *kind, const char *id, const char *action)
{
    return json_pack("{s:s, s:o, s:s}", "kind", kind, "id", plug_string(id), "action",
                     action);
}

/* Give a step or a row the service name of this definition, unless it has a name. */
static void name_step(json_t *step, const struct mu_app *task)
{
    if (plug_is_project_service(task) && json_object_get(step, "service") == NULL) {
        json_object_set_new(step, "service", plug_string(plug_app_name(task)));
    }
}

static const struct mu_app *task_of_job(const struct job *job)
{
    return job != NULL ? job->task : NULL;
}

/* ---- releases ---- */

static json_t *job_change_value(struct answering *a, const struct prj_change *c)
{
    const struct prj_member *m = prj_book_member(&a->j->book, c->id);
    const struct job *before = prj_job_at(a->j, c->id, c->before_ms),
                     *after = prj_job_at(a->j, c->id, c->after_ms);
    json_t *step = step_value("job", c->id, prj_event_names[c->event]);
    add_job_differences(a, step, before, after);
    name_step(step, task_of_job(after));
    name_step(step, task_of_job(before));
    name_step(step,
              m != NULL ? task_of_job(prj_job_at(a->j, c->id, m->version_ms)) : NULL);
    return step;
}

static json_t *app_change_value(struct answering *a, const struct prj_change *c)
{
    const struct prj_project *j = a->j;
    const struct mu_app *before = prj_app_at(j, c->id, c->before_ms),
                        *after = prj_app_at(j, c->id, c->after_ms);
    const struct prj_app *present = prj_survey_app(&j->survey, c->id);
    json_t *step = step_value("app", c->id, prj_event_names[c->event]);
    if (c->after_ms != 0) {
        json_object_set_new(step, "version", time_value(c->after_ms));
    }
    add_app_differences(a, step, before, c->count_before, after, c->count_after);
    name_step(step, after);
    name_step(step, before);
    name_step(step, present != NULL ? present->now : NULL);
    if ((present != NULL && present->now->holds_only) ||
        (before != NULL && before->holds_only)) {
        json_object_set_new(step, "holder", json_true());
    } else if (before != NULL && after != NULL && plug_is_retired_owner(after) &&
               !plug_is_retired_owner(before)) {
        json_object_set_new(step, "retired", json_true());
    }
    return step;
}

/* The files and variables of all apps and jobs that the release has changed, or NULL. */
static json_t *origin_value(const struct answering *a, const struct prj_release *r)
{
    struct mu_strings files = {0}, variables = {0};
    json_auto_t *repository = NULL;
    for (size_t i = 0; r->record != NULL && i < r->changes.count; i++) {
        const struct prj_member *m = prj_book_member(&a->j->book, r->changes.v[i].id);
        const char *text =
            m != NULL ? prj_book_origin_at(&a->j->book, m, r->number) : NULL;
        json_auto_t *origin = text != NULL ? json_loads(text, 0, NULL) : NULL;
        prj_list_decode(json_object_get(origin, "files"), &files);
        prj_list_decode(json_object_get(origin, "variables"), &variables);
        if (repository == NULL) {
            repository = json_incref(json_object_get(origin, "repository"));
        }
    }
    plug_texts_sort(&files);
    plug_texts_sort(&variables);
    json_t *all = NULL;
    if (repository != NULL || files.count + variables.count > 0) {
        all =
            json_pack("{s:O*, s:o, s:o}", "repository", repository, "files",
                      prj_list_encode(&files), "variables", prj_list_encode(&variables));
    }
    mu_strings_release(&files);
    mu_strings_release(&variables);
    return all;
}

json_t *prj_unready_answer(const struct prj_release *r, const struct plug_viewer *v)
{
    if (r->outcome != PRJ_FLAWED || r->is_undone) {
        return NULL;
    }
    json_t *ids = json_array();
    for (size_t i = 0; i < r->unready.count; i++) {
        if (prj_may_see(v, r->unready.v[i])) {
            json_array_append_new(ids, plug_string(r->unready.v[i]));
        }
    }
    return ids;
}

/* NULL: the release has changed only what the reader may not see. */
static json_t *
release_value(struct answering *a, const struct prj_release *r, bool with_changes)
{
    json_auto_t *changes = with_changes ? json_array() : NULL;
    json_auto_t *ahead = json_array(), *secrets = json_array();
    size_t hidden = 0;
    for (size_t i = 0; i < r->changes.count; i++) {
        if (!prj_may_see(a->v, r->changes.v[i].id)) {
            hidden++;
            continue;
        }
        if (with_changes) {
            const struct prj_change *c = &r->changes.v[i];
            json_array_append_new(changes, prj_is_job(c->id) ? job_change_value(a, c)
                                                             : app_change_value(a, c));
        }
        if (r->changes.v[i].is_ahead) {
            json_array_append_new(ahead, plug_string(r->changes.v[i].id));
        }
    }
    for (size_t i = 0; i < r->secrets.count; i++) {
        mu_auto_free char *as_app = mu_xasprintf("/%s", r->secrets.v[i].name);
        if (prj_may_see(a->v, as_app)) {
            json_array_append_new(secrets, plug_string(r->secrets.v[i].name));
        }
    }
    if (hidden > 0 && hidden == r->changes.count) {
        return NULL;
    }
    json_t *unready = prj_unready_answer(r, a->v);
    bool shows_reason = hidden == 0 && json_array_size(unready) == r->unready.count;
    json_t *o = json_pack(
        "{s:o, s:o, s:s, s:o*, s:o*, s:o*, s:s*, s:s, s:o*, s:b, s:O*, s:O, s:o*, s:O, "
        "s:o*}",
        "number", json_integer(r->number), "at", time_value(r->at_ms), "kind",
        prj_kind_names[r->kind], "author", optional_text(r->author), "commit",
        optional_text(r->commit), "restores", optional_number(r->restores),
        "deploymentId", r->deployment, "outcome", prj_outcome_names[r->outcome], "reason",
        optional_text(shows_reason ? r->reason : NULL), "rolledBack", r->is_undone,
        "changes", changes, "ahead", ahead, "unready", unready, "secrets", secrets,
        "origin", with_changes && hidden == 0 ? origin_value(a, r) : NULL);
    json_object_set_new(o, "subject", optional_text(r->subject));
    prj_summarize_release(o);
    return o;
}

/* ---- projects ---- */

static const char *state_of(const struct prj_book *b, const struct prj_tally *t)
{
    bool has_paused = false;
    for (size_t i = 0; i < b->members.count; i++) {
        has_paused |= b->members.v[i].is_stopped;
    }
    if (b->chore == PRJ_REMOVE_REST) {
        return "removing";
    }
    if (t->wanted == 0 && b->is_down) {
        return "down";
    }
    return t->wanted > 0 || (t->services == t->retired && t->jobs > 0 && !has_paused)
               ? "running"
               : "stopped";
}

json_t *prj_row_answer(const struct prj *p,
                       const struct prj_project *j,
                       const struct prj_tally *t,
                       const struct plug_viewer *v)
{
    struct answering a = {.j = j, .v = v};
    const struct prj_release *last = prj_book_numbered(&j->book, j->book.last_number);
    return json_pack("{s:o, s:s, s:b, s:i, s:i, s:i, s:o*, s:o*, s:o*, s:o*, s:o*}", "id",
                     plug_string(j->id), "state", state_of(&j->book, t), "compose",
                     t->is_compose, "services", (int)t->services, "active",
                     (int)t->active, "jobs", (int)t->jobs, "release",
                     last != NULL ? release_value(&a, last, false) : NULL, "preview",
                     prj_preview_encode(j), "retired", optional_number(t->retired),
                     "previewParent", j->book.is_preview_parent ? json_true() : NULL,
                     "maintenance", prj_maintenance_summary(p, j->id));
}

static void name_edit(void *arg, const char *member, json_t *before, json_t *after)
{
    (void)before;
    (void)after;
    json_array_append_new(arg, plug_string(member));
}

/* A secret's new value stays at the next apply, unless the file has its own. */
static json_t *comparable_for_edits(const struct mu_app *app)
{
    json_t *c = mrt_configuration_create(app);
    json_object_del(c, "secretVersions");
    mrt_files_by_path(c);
    return c;
}

/* Add the members that the next apply of the same files would change, and their Compose
 * keys. */
static void add_edits(json_t *o,
                      const struct prj_project *j,
                      const struct prj_member *m,
                      const struct mu_app *now)
{
    const struct mu_app *applied = prj_app_at(j, m->id, m->applied_ms);
    if (applied == NULL) {
        return;
    }
    uint32_t count = m->is_stopped ? m->count : now->instances;
    bool is_scaled = plug_instances_owner(now) == NULL && applied->instances != count;
    if (!is_scaled && mu_app_same_config(applied, now)) {
        return;
    }
    PLUG_AUTO_APP *next = plug_manual_removed(applied);
    plug_manual_keep(next, &(struct plug_manual_change){.present = now}, NULL);
    json_auto_t *before = comparable_for_edits(next), *after = comparable_for_edits(now);
    json_auto_t *names = json_array();
    if (!mu_app_same_config(applied, now)) {
        mrt_differences_each(before, after, name_edit, names);
    }
    if (is_scaled) {
        json_array_append_new(names, json_string("instances"));
        json_object_set_new(before, "instances", json_integer(applied->instances));
        json_object_set_new(after, "instances", json_integer(count));
    }
    if (json_array_size(names) == 0) {
        return;
    }
    json_object_set(o, "edited", names);
    if (plug_is_project_service(now)) {
        json_auto_t *keys = mrt_service_keys_create(
            NULL, (struct mrt_service){next, before}, (struct mrt_service){now, after});
        mu_auto_free char *summary = mrt_service_summary(keys, NULL);
        json_object_set_new(o, "editedSummary", plug_string(summary));
    }
}

static json_t *manual_settings_of(const struct mu_app *app)
{
    json_t *names = app->manual_settings.count > 0 ? json_array() : NULL;
    for (size_t i = 0; i < app->manual_settings.count; i++) {
        json_array_append_new(names, plug_string(app->manual_settings.v[i]));
    }
    return names;
}

static const char *pulled_for(const struct prj_project *j, const struct mu_app *app)
{
    const struct prj_image_user u = {.id = app->id, .def = app};
    return prj_image_has_tag_only(app) ? prj_image_pulled(&j->book.images, &u) : NULL;
}

static json_t *app_value(const struct prj_project *j, const struct prj_app *app)
{
    const struct prj_member *m = prj_book_member(&j->book, app->now->id);
    PLUG_AUTO_APP *now = prj_with_owners(j, app->now);
    json_t *o = json_pack(
        "{s:s, s:i, s:i, s:b, s:b, s:b, s:o*, s:s*, s:s*}", "id", m->id, "instances",
        app->now->holds_only ? 0 : (int)app->instances, "running", (int)app->running,
        "holder", app->now->holds_only, "stopped", m->is_stopped, "applied",
        m->applied_ms != 0 || prj_is_of_compose(app->now), "manual",
        manual_settings_of(now), "digest",
        app->now->pod == NULL ? plug_image_at(app->now, 0).digest : NULL, "pulled",
        pulled_for(j, app->now));
    name_step(o, app->now);
    add_edits(o, j, m, now);
    return o;
}

static json_t *removed_values(const struct answering *a)
{
    json_t *all = json_array();
    struct prj_image_users removed = {0};
    prj_images_list_removed(a->j, &removed);
    for (size_t i = 0; i < removed.count; i++) {
        const struct mu_app *app = removed.v[i].def;
        if (prj_may_see(a->v, app->id)) {
            json_array_append_new(all, json_pack("{s:s, s:s, s:s*, s:s*}", "id", app->id,
                                                 "image", app->image, "digest",
                                                 plug_image_at(app, 0).digest, "pulled",
                                                 pulled_for(a->j, app)));
        }
    }
    MU_VEC_RELEASE(&removed);
    return all;
}

static json_t *table_value(const struct prj *p, const struct answering *a)
{
    const struct prj_image_table *t = &a->j->book.images;
    struct prj_image_users all = {0};
    json_t *names = json_object();
    prj_images_list_users(p, a->j, &all);
    for (size_t i = 0; i < all.count; i++) {
        const struct prj_image_user *u = &all.v[i];
        if (!prj_may_see(a->v, u->id)) {
            continue;
        }
        const char *name = u->def->image;
        const struct prj_image_row *row = prj_image_row_get(t, name);
        if (json_object_get(names, name) == NULL) {
            json_object_set_new(names, name,
                                json_pack("{s:s*, s:s*, s:{}}", "digest",
                                          row != NULL ? row->digest : NULL, "pulled",
                                          row != NULL ? row->pulled : NULL, "users"));
        }
        json_object_set_new(json_object_get(json_object_get(names, name), "users"), u->id,
                            json_pack("{s:s*, s:s*}", "digest", prj_image_current(t, u),
                                      "pulled", prj_image_pulled(t, u)));
    }
    MU_VEC_RELEASE(&all);
    return names;
}

struct volume_values {
    const struct mu_app *app;
    json_t *list;
};

static void add_volume_values(void *arg, const void *row)
{
    const struct volume_values *values = arg;
    const struct mu_home_row *h = row;
    for (size_t i = 0; i < h->volume_count; i++) {
        const char *path = h->volumes[i].container_path;
        mu_auto_free char *name = plug_volume_name(values->app, path);
        json_array_append_new(
            values->list,
            json_pack("{s:o, s:s, s:o, s:o, s:o*, s:o*}", "id",
                      plug_string(h->volumes[i].persistence_id), "app", h->app_id, "path",
                      plug_string(path), "name", plug_string(name), "onlyVolumes",
                      plug_only_owns_volumes(values->app) ? json_true() : NULL, "host",
                      optional_text(h->host)));
    }
}

static json_t *secret_values(const struct prj *p, const struct answering *a)
{
    json_t *all = json_array();
    struct mu_strings names = {0};
    prj_secrets_list(p, a->j->id, &names);
    for (size_t i = 0; i < names.count; i++) {
        mu_auto_free char *as_app = mu_xasprintf("/%s", names.v[i]);
        if (prj_may_see(a->v, as_app)) {
            json_array_append_new(
                all, json_pack("{s:s, s:s, s:b}", "name", names.v[i], "kind",
                               plug_project_secret_parse(names.v[i]).word, "applied",
                               mu_pairs_get(&a->j->book.secrets, names.v[i]) != NULL));
        }
    }
    mu_strings_release(&names);
    return all;
}

static json_t *image_values(const struct prj *p, const struct answering *a)
{
    json_t *all = json_array();
    struct mu_pairs images = {0};
    prj_images_list(p, a->j->id, false, &images);
    for (size_t i = 0; i < images.count; i++) {
        if (prj_may_see(a->v, images.v[i].value)) {
            json_array_append_new(all, json_string(images.v[i].key));
        }
    }
    mu_pairs_release(&images);
    return all;
}

struct awaited_host {
    const char *home; /* the uuid at the end of the volume's id */
    char *name;
};

static void note_awaited_host(void *arg, const void *row)
{
    struct awaited_host *host = arg;
    const struct mu_home_row *h = row;
    if (strstr(h->id, host->home) != NULL) {
        mu_text_set(&host->name, h->host);
    }
}

static json_t *wait_for_volume(const struct answering *a, const struct mu_pair *dropped)
{
    const char *end = strrchr(dropped->key, '#');
    struct awaited_host host = {.home = end != NULL ? end + 1 : dropped->key};
    (void)plug_view(a->v, MU_Q_HOMES, dropped->value, note_awaited_host, &host);
    mu_auto_free char *name = host.name;
    return json_sprintf("The project waits for %s to delete its volumes.",
                        name != NULL ? name : "a host");
}

static json_t *wait_of(const struct prj *p, const struct answering *a)
{
    const struct prj_book *b = &a->j->book;
    const struct rel_record *r =
        rel_record_in(p, a->j->id, REL_WRITING_PHASES | MU_SM_TO(REL_PRUNING));
    for (size_t i = 0; i < a->j->survey.jobs.count; i++) {
        const struct prj_job *job = &a->j->survey.jobs.v[i];
        const struct prj_member *m = prj_book_member(b, job->now->id);
        bool goes = (m != NULL && m->is_doomed) ||
                    (r != NULL && mu_pairs_get(&r->pruned, job->now->id) != NULL);
        if (job->active_count > 0 && (b->is_down || goes) &&
            prj_may_see(a->v, job->now->id)) {
            return json_sprintf("The project waits for a run of the job %s to finish.",
                                job->now->id);
        }
    }
    if (b->chore == PRJ_NO_CHORE && r == NULL) {
        return NULL;
    }
    if (b->chore == PRJ_REMOVE_PART && b->dropped.count > 0 &&
        a->j->survey.deployments.count == 0) {
        return wait_for_volume(a, &b->dropped.v[0]);
    }
    return json_string(a->j->survey.deployments.count > 0
                           ? "The project waits for its deployment to finish."
                           : "The leader finishes the project's last change.");
}

json_t *prj_project_answer(const struct prj *p,
                           const struct prj_project *j,
                           const struct plug_viewer *v,
                           bool with_releases)
{
    struct answering a = {.j = j, .v = v};
    struct prj_tally t = {0};
    json_t *apps = json_array(), *jobs = json_array(), *volumes = json_array();
    json_t *releases = with_releases ? json_array() : NULL;
    for (size_t i = 0; i < j->book.members.count; i++) {
        const struct prj_member *m = &j->book.members.v[i];
        const struct prj_app *app = prj_survey_app(&j->survey, m->id);
        if (!prj_may_see(v, m->id)) {
            continue;
        }
        if (app != NULL) {
            prj_tally_app(&t, app->now, app->running);
            json_array_append_new(apps, app_value(j, app));
            (void)plug_view(v, MU_Q_HOMES, m->id, add_volume_values,
                            &(struct volume_values){app->now, volumes});
        } else {
            t.jobs++;
            json_t *job = json_pack("{s:s, s:b}", "id", m->id, "paused", m->is_stopped);
            name_step(job, task_of_job(prj_job_at(j, m->id, m->version_ms)));
            json_array_append_new(jobs, job);
        }
    }
    for (size_t i = with_releases ? j->book.releases.count : 0; i-- > 0;) {
        json_array_append_new(releases, release_value(&a, &j->book.releases.v[i], true));
    }
    json_t *o = prj_row_answer(p, j, &t, v);
    json_auto_t *rest =
        json_pack("{s:b, s:o*, s:o*, s:o, s:o, s:o, s:o, s:o, s:o*, s:o*}", "mayChange",
                  prj_may_change(v, j->id), "why", wait_of(p, &a), "problem",
                  optional_text(j->book.problem), "apps", apps, "jobs", jobs, "volumes",
                  volumes, "secrets", secret_values(p, &a), "images", image_values(p, &a),
                  "releases", releases, "rollback",
                  optional_number(with_releases ? prj_rollback_default(p, j) : 0));
    json_object_update(o, rest);
    json_object_set_new(o, "removedServices", removed_values(&a));
    json_object_set_new(o, "imageTable", table_value(p, &a));
    return o;
}

static void add_variable_value(void *list, const struct prj_variable *variable)
{
    static const char *const states[] = {[PRJ_VARIABLE_UNUSED] = "unused",
                                         [PRJ_VARIABLE_DEPLOYED] = "deployed",
                                         [PRJ_VARIABLE_NEEDS_UP] = "needs_up",
                                         [PRJ_VARIABLE_DEPLOYING] = "deploying",
                                         [PRJ_VARIABLE_PENDING] = "pending"};
    json_array_append_new(list, json_pack("{s:s, s:s, s:b, s:o*}", "name", variable->name,
                                          "state", states[variable->state], "deployable",
                                          variable->is_deployable, "why",
                                          optional_text(variable->why)));
}

json_t *prj_variables_answer(const struct prj *p,
                             const struct prj_project *j,
                             const struct plug_viewer *v)
{
    json_auto_t *list = json_array();
    return prj_variables_each(p, j, v, add_variable_value, list) == 0 ? json_incref(list)
                                                                      : NULL;
}

/* ---- actions ---- */

/* What a client needs to ask the extension `folders` whether the files are back. */
static json_t *folders_value(const struct prj_app_step *s)
{
    json_auto_t *labels = json_object(), *borrows = json_array();
    for (size_t i = 0; i < s->after->labels.count; i++) {
        const struct mu_pair *label = &s->after->labels.v[i];
        if (plug_is_files_label(label) &&
            (s->before == NULL ||
             !plug_same_text(mu_pairs_get(&s->before->labels, label->key),
                             label->value))) {
            json_object_set_new(labels, label->key, plug_string(label->value));
        }
    }
    for (size_t i = 0; i < s->after->borrows.count; i++) {
        const struct plug_borrow b = plug_borrow_at(s->after, i);
        json_array_append_new(
            borrows, json_pack("{s:s, s:s}", "app", b.lender, "volume", b.volume));
    }
    return json_object_size(labels) > 0 ? json_pack("{s:s, s:O, s:O}", "id", s->after->id,
                                                    "labels", labels, "borrows", borrows)
                                        : NULL;
}

static json_t *app_step_value(struct answering *a, const struct prj_app_step *s)
{
    static const char *const verbs[] = {"stop",   "start",  "restart", "stop",
                                        "update", "delete", "stop",    "update"};
    const char *action = s->before != NULL ? verbs[s->verb] : "create";
    const struct mu_app *app = s->before != NULL ? s->before : s->after;
    if (s->verb == PRJ_VERB_STRIP && plug_only_owns_volumes(app)) {
        action = "update";
    }
    json_t *step = step_value("app", prj_app_step_id(s), action);
    name_step(step, s->after);
    name_step(step, s->before);
    if (app->holds_only) {
        json_object_set_new(step, "holder", json_true());
    }
    if ((s->verb == PRJ_VERB_RESTORE || s->verb == PRJ_VERB_REPIN) && s->before != NULL) {
        add_app_differences(a, step, s->before, s->before->instances, s->after,
                            s->after->instances);
    }
    if (s->verb == PRJ_VERB_RESTORE) {
        json_object_set_new(step, "folders", folders_value(s));
    }
    return step;
}

static json_t *job_step_value(struct answering *a, const struct prj_job_step *s)
{
    static const char *const verbs[] = {[PRJ_VERB_STOP] = "pause",
                                        [PRJ_VERB_START] = "resume",
                                        [PRJ_VERB_RESTORE] = "update",
                                        [PRJ_VERB_DELETE] = "delete"};
    json_t *step = step_value("job", prj_job_step_id(s),
                              s->before != NULL ? verbs[s->verb] : "create");
    name_step(step, task_of_job(s->after));
    name_step(step, task_of_job(s->before));
    if (s->verb == PRJ_VERB_RESTORE) {
        add_job_differences(a, step, s->before, s->after);
    }
    return step;
}

json_t *prj_plan_answer(const struct prj_project *j,
                        const struct prj_plan *plan,
                        const struct plug_viewer *v,
                        const char *release,
                        const char *deployment,
                        int64_t version_ms)
{
    struct answering a = {.j = j, .v = v};
    json_t *steps = json_array(), *kept = json_array(), *warnings = json_array();
    for (size_t i = 0; i < plan->apps.count; i++) {
        json_array_append_new(steps, app_step_value(&a, &plan->apps.v[i]));
    }
    for (size_t i = 0; i < plan->jobs.count; i++) {
        json_array_append_new(steps, job_step_value(&a, &plan->jobs.v[i]));
    }
    for (size_t i = 0; i < plan->secrets.count; i++) {
        json_array_append_new(steps,
                              step_value("secret", plan->secrets.v[i].name, "update"));
    }
    for (size_t i = 0; i < plan->removed.count; i++) {
        const struct mu_pair *removed = &plan->removed.v[i];
        json_t *step = step_value(removed->key, removed->value, "delete");
        json_object_set_new(
            step, "bindMount",
            optional_text(mu_pairs_get(&plan->bind_mounts, removed->value)));
        json_object_set_new(
            step, "name",
            optional_text(mu_pairs_get(&plan->written_names, removed->value)));
        json_array_append_new(steps, step);
    }
    for (size_t i = 0; i < plan->kept.count; i++) {
        const struct prj_kept *k = &plan->kept.v[i];
        json_array_append_new(kept, json_pack("{s:s, s:o, s:o}", "kind", k->kind, "name",
                                              plug_string(k->name), "text",
                                              plug_string(k->text)));
    }
    for (size_t i = 0; i < plan->warnings.count; i++) {
        json_array_append_new(warnings, plug_string(plan->warnings.v[i]));
    }
    const struct prj_release *target = prj_book_numbered(&j->book, plan->restores);
    prj_summarize_plan(steps, target != NULL ? target->commit : NULL);
    return json_pack(
        "{s:b, s:s*, s:s*, s:o*, s:o*, s:o*, s:o, s:o, s:o}", "changed",
        prj_plan_changes(plan), "release", release, "deploymentId", deployment, "version",
        deployment != NULL ? time_value(version_ms) : NULL, "restores",
        optional_number(plan->restores), "newest", optional_number(j->book.last_number),
        "steps", steps, "kept", kept, "warnings", warnings);
}

int prj_status_of_code(int code)
{
    switch (code) {
    case -EACCES:
        return 403;
    case MU_E_NOT_FOUND:
        return 404;
    case MU_E_INVALID:
        return 422;
    case MU_E_CONFLICT:
    case MU_E_EXISTS:
    case MU_E_LIMIT:
        return 409;
    default:
        return 503;
    }
}

json_t *prj_coded_refusal(const char *text, const char *code)
{
    return json_pack("{s:o, s:s*}", "message", plug_string(text), "code", code);
}

json_t *prj_refusal_answer(const char *text, bool is_busy, const char *deployment)
{
    return json_pack("{s:o, s:o*, s:o*}", "message", plug_string(text), "busy",
                     is_busy ? json_true() : NULL, "deployments",
                     deployment != NULL ? json_pack("[{s:s}]", "id", deployment) : NULL);
}
