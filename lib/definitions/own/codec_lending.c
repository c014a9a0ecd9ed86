/* See codec_lending.h. */
#include "definitions/own/codec_lending.h"

#include <stdlib.h>
#include <string.h>

#include <muster/json_writer.h>

#include "apps/app_borrows.h"
#include "apps/app_executor.h"
#include "base/alloc.h"
#include "definitions/app_id.h"
#include "definitions/codec_app.h"
#include "definitions/json/codec_value.h"
#include "definitions/json/problems.h"
#include "kit/json_members.h"

/* The same limits as for an app's own persistent volumes. */
enum { BORROWS_MAX = 256, VOLUME_NAME_MAX = 80 };

static bool is_on(const struct mrt_at *at, const json_t *body, const char *key)
{
    bool value = false;
    return mrt_read_bool(at, body, key, &value) && value;
}

bool mrt_is_lending_member(const char *key)
{
    return strcmp(key, "holdsOnly") == 0 || strcmp(key, "borrows") == 0 ||
           strcmp(key, "fillVolumes") == 0;
}

/* ---- holdsOnly ---- */

void mrt_holder_foresee(const struct mrt_at *at,
                        const json_t *body,
                        const struct mrt_app_source *source,
                        struct mu_app *app)
{
    const struct mrt_stored *stored = &source->stored;
    if (json_object_get(body, "holdsOnly") != NULL) {
        app->holds_only = json_is_true(mrt_get(at, body, "holdsOnly"));
    } else if (source->base == NULL && stored->find != NULL && app->id != NULL) {
        struct mu_app *old = stored->find(stored->arg, app->id, false);
        app->holds_only = old != NULL && old->holds_only;
        mu_app_unref(old);
    }
    if (app->holds_only) {
        app->cpus_milli = app->mem_milli = 0;
    }
}

void mrt_holder_decode(const struct mrt_at *at, const json_t *body, struct mu_app *app)
{
    app->holds_only = is_on(at, body, "holdsOnly");
}

void mrt_holder_keep(struct mu_app *app, const struct mu_app *stored)
{
    app->holds_only = stored->holds_only;
}

void mrt_holder_settle(const struct mrt_at *at, const struct mu_app *app, bool is_kept)
{
    if (!app->holds_only) {
        return;
    }
    if (app->disk_count == 0) {
        mrt_refuse(at, "holdsOnly", "needs an app with a persistent volume");
        return;
    }
    if (app->instances > 1) {
        mrt_refuse(at, "instances", "must be 0 or 1 for an app with 'holdsOnly'");
    }
    const struct {
        bool is_used;
        const char *what;
    } members[] = {
        {app->cmd != NULL || app->args.count > 0 || plug_app_has_executor(app),
         "a command"},
        {app->image != NULL, "an image"},
        {app->cpus_milli + app->mem_milli + app->disk_milli + app->gpus > 0,
         "'cpus', 'mem', 'disk' or 'gpus'"},
        {app->port_count + app->mapping_count > 0, "ports"},
        {app->checks.count > 0, "checks"},
        {app->env.count + app->secrets.count + app->files.count + app->fetch.count > 0,
         "variables, secrets or files"},
        {app->volumes.count + app->externals.count + app->borrows.count > 0,
         "volumes other than its persistent ones"},
        {app->aliases.count > 0, "'aliases'"},
        {app->release.is_set, "'release'"},
        {app->fills_volumes, "'fillVolumes'"},
    };
    char path[MRT_PATH_MAX];
    mrt_path(at, "holdsOnly", path);
    for (size_t i = 0; i < MU_COUNT_OF(members); i++) {
        if (members[i].is_used) {
            mrt_problem_add(at->problems, MRT_MODEL, path,
                            "The app never has a task, so it cannot have %s.%s",
                            members[i].what,
                            is_kept ? " The stored definition has 'holdsOnly'." : "");
        }
    }
}

void mrt_holder_write(struct mu_jw *w, const struct mu_app *app)
{
    if (app->holds_only) {
        mu_jw_kv_bool(w, "holdsOnly", true);
    }
}

/* ---- borrows ---- */

static bool
read_directory(const struct mrt_at *in, const json_t *e, const char *key, char **out)
{
    bool is_name = mrt_read_word(in, e, key, out) && (*out)[0] != '\0' &&
                   strchr(*out, '/') == NULL && strcmp(*out, ".") != 0 &&
                   strcmp(*out, "..") != 0 && strlen(*out) <= VOLUME_NAME_MAX;
    if (!is_name) {
        mrt_refuse(in, key,
                   "must be the name of a directory, without '/' and with at most 80 "
                   "bytes");
    }
    return is_name;
}

static void read_borrow(const struct mrt_at *in, const json_t *e, struct mu_pairs *out)
{
    mu_auto_free char *path = NULL, *volume = NULL, *given = NULL;
    char id[MU_APP_ID_MAX], where[MRT_PATH_MAX];
    bool has_names = read_directory(in, e, "containerPath", &path);
    has_names = read_directory(in, e, "volume", &volume) && has_names;
    if (!mrt_read_word(in, e, "app", &given) ||
        mrt_app_id_normalise(given, NULL, id, sizeof(id)) < 0) {
        mrt_refuse(in, "app", "must be the id of an app");
        return;
    }
    mrt_path(in, "app", where);
    mrt_app_id_check(id, where, in->problems);
    if (!has_names) {
        return;
    }
    mu_auto_free char *value = mu_xasprintf("%s %s", id, volume);
    for (size_t i = 0; i < out->count; i++) {
        if (strcmp(out->v[i].key, path) == 0 || strcmp(out->v[i].value, value) == 0) {
            mrt_problem_add(in->problems, MRT_MODEL, in->path,
                            "an earlier entry has the same containerPath or volume");
            return;
        }
    }
    mu_pairs_add(out, path, value);
}

void mrt_borrows_decode(const struct mrt_at *at, const json_t *body, struct mu_app *app)
{
    const json_t *list = mrt_read_array(at, body, "borrows");
    size_t i;
    json_t *e;
    mu_pairs_release(&app->borrows);
    if (json_array_size(list) > BORROWS_MAX) {
        mrt_refuse(at, "borrows", "must not have more than 256 entries");
        return;
    }
    json_array_foreach (list, i, e) {
        char path[MRT_PATH_MAX];
        mrt_path_index(at, "borrows", i, path);
        if (json_is_object(e)) {
            read_borrow(&(struct mrt_at){at->problems, path}, e, &app->borrows);
        } else {
            mrt_problem_add(at->problems, MRT_SHAPE, path, "error.expected.jsobject");
        }
    }
}

void mrt_borrows_keep(struct mu_app *app, const struct mu_app *stored)
{
    mu_pairs_copy(&app->borrows, &stored->borrows);
}

static bool has_other_volume_at(const struct mu_app *app, const char *path)
{
    bool has = plug_disk_at(app, path) != NULL ||
               mu_pairs_get(&app->secret_volumes, path) != NULL;
    for (size_t i = 0; i < app->volumes.count; i++) {
        has = has || strcmp(app->volumes.v[i].container_path, path) == 0;
    }
    for (size_t i = 0; i < app->externals.count; i++) {
        has = has || strcmp(app->externals.v[i].container_path, path) == 0;
    }
    return has;
}

void mrt_borrows_settle(const struct mrt_at *at, const struct mu_app *app, bool is_kept)
{
    const char *hint =
        is_kept ? " The stored definition has 'borrows'. Send null to remove it." : "";
    const char *obstacle = app->every_host              ? "an app with 'everyHost'"
                           : plug_app_has_executor(app) ? "an app with an 'executor'"
                                                        : NULL;
    char path[MRT_PATH_MAX];
    mrt_path(at, "borrows", path);
    if (app->borrows.count > 0 && obstacle != NULL) {
        mrt_problem_add(at->problems, MRT_MODEL, path, "is not possible for %s.%s",
                        obstacle, hint);
        return;
    }
    for (size_t i = 0; i < app->borrows.count; i++) {
        if (has_other_volume_at(app, app->borrows.v[i].key)) {
            mrt_problem_add(at->problems, MRT_MODEL, path,
                            "Another volume has the containerPath '%s' too.%s",
                            app->borrows.v[i].key, hint);
        }
    }
}

void mrt_borrows_write(struct mu_jw *w, const struct mu_app *app)
{
    if (app->borrows.count == 0) {
        return;
    }
    plug_kv_array(w, "borrows");
    for (size_t i = 0; i < app->borrows.count; i++) {
        const struct plug_borrow b = plug_borrow_at(app, i);
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "containerPath", b.path);
        mu_jw_kv_string(w, "app", b.lender);
        mu_jw_kv_string(w, "volume", b.volume);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

/* ---- fillVolumes ---- */

void mrt_fill_decode(const struct mrt_at *at, const json_t *body, struct mu_app *app)
{
    app->fills_volumes = is_on(at, body, "fillVolumes");
}

void mrt_fill_keep(struct mu_app *app, const struct mu_app *stored)
{
    app->fills_volumes = stored->fills_volumes;
}

void mrt_fill_settle(const struct mrt_at *at, const struct mu_app *app, bool is_kept)
{
    if (app->fills_volumes &&
        (app->image == NULL || app->container_type != MU_CONTAINER_DOCKER)) {
        mrt_refuse(at, "fillVolumes",
                   is_kept ? "needs a container of the type DOCKER. The stored "
                             "definition has this field. Send false to remove it."
                           : "needs a container of the type DOCKER");
    }
}

void mrt_fill_write(struct mu_jw *w, const struct mu_app *app)
{
    if (app->fills_volumes) {
        mu_jw_kv_bool(w, "fillVolumes", true);
    }
}
