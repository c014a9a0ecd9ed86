/* See codec_fetch.h. */
#include "definitions/codec_fetch.h"

#include <stdlib.h>
#include <string.h>

#include <muster/json_writer.h>

#include "definitions/json/codec_value.h"
#include "definitions/json/problems.h"
#include "definitions/json/words.h"
#include "kit/json_members.h"

/* Return true if the URI ends like an archive. `uris` cannot say whether to unpack a
 * file, so Marathon unpacks the files with these endings. */
static bool is_archive(const char *uri)
{
    static const char *const ends[] = {".tar", ".tar.gz", ".tar.bz2", ".tar.xz", ".gz",
                                       ".tgz", ".tbz2",   ".txz",     ".zip"};
    /* A query or a fragment is not part of the file's name. */
    size_t n = strcspn(uri, "?#");
    for (size_t i = 0; i < sizeof(ends) / sizeof(ends[0]); i++) {
        size_t m = strlen(ends[i]);
        if (n >= m && strncmp(uri + n - m, ends[i], m) == 0) {
            return true;
        }
    }
    return false;
}

static void
uris_from_list(const struct mrt_at *at, const json_t *list, struct mu_uris *out)
{
    size_t i;
    json_t *e;
    json_array_foreach (list, i, e) {
        char path[MRT_PATH_MAX];
        mrt_path_index(at, "uris", i, path);
        if (!json_is_string(e)) {
            mrt_problem_add(at->problems, MRT_SHAPE, path, "error.expected.jsstring");
            continue;
        }
        char *uri = NULL;
        mu_text_set(&uri, json_string_value(e));
        /* URIs that people copy often have a blank at the end. */
        mrt_word_trim(uri);
        if (uri[0] == '\0' || strpbrk(uri, " \t\r\n") != NULL) {
            mrt_problem_add(at->problems, MRT_MODEL, path, "URI has invalid syntax.");
        } else {
            mu_uris_add(out, uri)->extract = is_archive(uri);
        }
        free(uri);
    }
}

/* Return true if the path is empty, is absolute or contains "..". With such a
 * destination, a download could overwrite a file outside the sandbox. */
static bool leaves_sandbox(const char *path)
{
    bool leaves = path[0] == '/' || path[0] == '\0';
    for (const char *p = path; *p != '\0' && !leaves;) {
        size_t len = strcspn(p, "/");
        leaves = len == 2 && p[0] == '.' && p[1] == '.';
        p += len + (p[len] == '/' ? 1 : 0);
    }
    return leaves;
}

void mrt_artifacts_decode(const struct mrt_at *at,
                          const json_t *o,
                          const char *key,
                          struct mu_uris *out)
{
    size_t i;
    json_t *e;
    json_array_foreach (mrt_read_array(at, o, key), i, e) {
        char here[MRT_PATH_MAX], path[MRT_PATH_MAX];
        mrt_path_index(at, key, i, here);
        const struct mrt_at in = {at->problems, here};
        char *uri = NULL;
        if (!json_is_object(e)) {
            mrt_problem_add(at->problems, MRT_SHAPE, here, "error.expected.jsobject");
            continue;
        }
        mrt_path(&in, "uri", path);
        if (!mrt_read_word(&in, e, "uri", &uri)) {
            if (mrt_get(at, e, "uri") == NULL) {
                mrt_problem_add(at->problems, MRT_SHAPE, path, "error.path.missing");
            }
            continue;
        }
        if (uri[0] == '\0' || strpbrk(uri, " \t\r\n") != NULL) {
            mrt_problem_add(at->problems, MRT_MODEL, path, "URI has invalid syntax.");
        }
        struct mu_uri *u = mu_uris_add(out, uri);
        free(uri);
        /* This is Marathon's default. Unlike `uris`, `fetch` has a member `extract`, so
         * the file's extension does not matter here. */
        u->extract = true;
        (void)mrt_read_bool(&in, e, "extract", &u->extract);
        (void)mrt_read_bool(&in, e, "executable", &u->executable);
        (void)mrt_read_bool(&in, e, "cache", &u->cache);
        (void)mrt_read_word(&in, e, "destPath", &u->output_file);
        if (u->output_file != NULL && leaves_sandbox(u->output_file)) {
            mrt_refuse(&in, "destPath",
                       "must be a relative path that stays in the sandbox");
        }
    }
}

static bool same_uris(const struct mu_uris *a, const struct mu_uris *b)
{
    bool same = a->count == b->count;
    for (size_t i = 0; same && i < a->count; i++) {
        same = strcmp(a->v[i].uri, b->v[i].uri) == 0;
    }
    return same;
}

/* Answers contain both `fetch` and `uris`. If a request has both, the list that differs
 * from the stored definition is used. So a client can take an answer, change either list,
 * and send the result back. */
void mrt_fetch_decode(const struct mrt_at *at, const json_t *body, struct mu_app *app)
{
    const json_t *list = mrt_get(at, body, "fetch");
    json_t *old = mrt_read_array(at, body, "uris");
    struct mu_uris fetch = {0}, uris = {0};
    mrt_artifacts_decode(at, body, "fetch", &fetch);
    uris_from_list(at, old, &uris);
    /* Use `uris` if it is the only list, or if `fetch` is unchanged and `uris` differs
     * from `fetch`. */
    bool use_uris = old != NULL &&
                    (list == NULL || (fetch.count == 0 && app->fetch.count == 0) ||
                     (mu_uris_equal(&fetch, &app->fetch) && !same_uris(&uris, &fetch)));
    if (list != NULL && old != NULL && !use_uris && !same_uris(&uris, &fetch) &&
        !same_uris(&uris, &app->fetch) && uris.count > 0) {
        mrt_refuse(at, "uris", "may not be set in conjunction with fetch");
    }
    /* If `uris` lists the stored URIs, keep the stored elements, because `uris` cannot
     * express their other members, such as `executable`. */
    if (use_uris && !same_uris(&uris, &app->fetch)) {
        mu_uris_copy(&app->fetch, &uris);
    } else if (!use_uris && list != NULL) {
        mu_uris_copy(&app->fetch, &fetch);
    }
    mu_uris_release(&fetch);
    mu_uris_release(&uris);
}

void mrt_artifacts_write(struct mu_jw *w, const char *key, const struct mu_uris *uris)
{
    plug_kv_array(w, key);
    for (size_t i = 0; i < uris->count; i++) {
        const struct mu_uri *u = &uris->v[i];
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "uri", u->uri);
        mu_jw_kv_bool(w, "extract", u->extract);
        mu_jw_kv_bool(w, "executable", u->executable);
        mu_jw_kv_bool(w, "cache", u->cache);
        plug_kv_optional(w, "destPath", u->output_file);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

void mrt_fetch_write(struct mu_jw *w, const struct mu_app *app)
{
    mrt_artifacts_write(w, "fetch", &app->fetch);
    plug_kv_array(w, "uris");
    for (size_t i = 0; i < app->fetch.count; i++) {
        mu_jw_string(w, app->fetch.v[i].uri);
    }
    mu_jw_array_end(w);
}
