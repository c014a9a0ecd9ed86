/* Lists the secrets of an app or a pod, and measures its files. Pure; any thread. */
#ifndef PLUG_APP_SECRETS_H
#define PLUG_APP_SECRETS_H

#include <stdlib.h>
#include <string.h>

#include <muster/app.h>

#include "kit/list.h"

enum plug_secret_scope {
    PLUG_SECRETS_NAMED, /* all entries of `secrets`, and those of `files` */
    PLUG_SECRETS_USED,  /* only those of variables, volumes, pullConfig and `files` */
};

static inline void plug_texts_sort(struct mu_strings *list)
{
    size_t kept = 0;
    if (list->count > 1) {
        qsort(list->v, list->count, sizeof(*list->v), plug_compare_texts);
    }
    for (size_t i = 0; i < list->count; i++) {
        if (kept > 0 && strcmp(list->v[kept - 1], list->v[i]) == 0) {
            free(list->v[i]);
        } else {
            list->v[kept++] = list->v[i];
        }
    }
    list->count = kept;
}

static inline bool plug_texts_have(const struct mu_strings *sorted, const char *text)
{
    return sorted->count > 0 && bsearch(&text, sorted->v, sorted->count,
                                        sizeof(*sorted->v), plug_compare_texts) != NULL;
}

static inline void plug_texts_add_values(const struct mu_pairs *uses,
                                         struct mu_strings *names)
{
    for (size_t i = 0; i < uses->count; i++) {
        mu_strings_add(names, uses->v[i].value);
    }
}

/* Fill the empty list `out` with the sources, sorted by strcmp(), each once, and without
 * leading slashes: "/shop/db" and "shop/db" are one secret. The caller releases it. */
static inline void plug_app_secrets(const struct mu_app *app,
                                    enum plug_secret_scope scope,
                                    struct mu_strings *out)
{
    struct mu_strings used = {0};
    if (scope == PLUG_SECRETS_USED) {
        plug_texts_add_values(&app->secret_env, &used);
        plug_texts_add_values(&app->secret_volumes, &used);
        plug_texts_add_values(&app->pull_secrets, &used);
        for (size_t i = 0; app->pod != NULL && i < app->pod->container_count; i++) {
            plug_texts_add_values(&app->pod->containers[i].secret_env, &used);
        }
        plug_texts_sort(&used);
    }
    for (size_t i = 0; i < app->secrets.count; i++) {
        const struct mu_pair *e = &app->secrets.v[i];
        if (scope == PLUG_SECRETS_NAMED || plug_texts_have(&used, e->key)) {
            mu_strings_add(out, e->value + strspn(e->value, "/"));
        }
    }
    for (size_t i = 0; i < app->files.count; i++) {
        const struct mu_task_file *f = &app->files.v[i];
        if (f->kind == MU_FILE_SECRET) {
            mu_strings_add(out, f->source + strspn(f->source, "/"));
        }
    }
    plug_texts_sort(out);
    mu_strings_release(&used);
}

/* Return whether such a list has the source, which may begin with slashes. */
static inline bool plug_secrets_have(const struct mu_strings *sources, const char *source)
{
    return plug_texts_have(sources, source + strspn(source, "/"));
}

/* The bytes of `files` that the launch of one instance carries. */
static inline size_t plug_files_bytes(const struct mu_app *app)
{
    size_t bytes = 0;
    for (size_t i = 0; i < app->files.count; i++) {
        bytes +=
            app->files.v[i].kind < MU_FILE_OWNER ? strlen(app->files.v[i].source) : 0;
    }
    return app->pod != NULL ? bytes * app->pod->container_count : bytes;
}

#endif
