/* The masters keep a copy of each image that a project pulls with its registry
 * credentials. plugins/extension/images/README.md has the design.
 *
 * A claim names the copies of one digest for one project. It has the form of a pushed
 * image's name. The copies share its repository, but each has the digest of one
 * platform's manifest. Loop thread only. */
#ifndef PLUG_IMAGES_KEPT_H
#define PLUG_IMAGES_KEPT_H

#include "apps/app_of_task.h"
#include "containers/images/fallback.h"
#include "interfaces/pushed_images.h"

/* No app has an underscore in its id, so no pushed image has such a repository. */
#define PLUG_KEPT_PREFIX "muster_copy_"

static inline bool plug_is_claim(const char *name)
{
    return strstr(name, "/" PLUG_KEPT_PREFIX) != NULL;
}

/* `path` is that of an app or job. Returns NULL for an image that is not kept. The caller
 * frees the claim. */
static inline char *plug_claim_of(const char *path, const char *image)
{
    const char *at = image != NULL ? strchr(image, '@') : NULL;
    const char *slash = strrchr(path, '/');
    if (at == NULL || !plug_is_digest(at + 1) || plug_image_is_pushed(image) ||
        slash == NULL || slash == path) {
        return NULL;
    }
    return mu_xasprintf(PLUG_PUSHED_HOST "%.*s/" PLUG_KEPT_PREFIX "%.12s%s",
                        (int)(slash - path), path, strchr(at, ':') + 1, at);
}

static inline char *plug_claim_of_task(const struct mu_task_info *task)
{
    struct plug_app_id app;
    return plug_registry_secret_of(task) != NULL && plug_app_of_task(task->id.s, &app)
               ? plug_claim_of(app.s, task->container.image)
               : NULL;
}

/* As plug_registry_secret_of(), for the definition of an app or job. */
static inline const char *plug_registry_secret_of_app(const struct mu_app *app)
{
    const char *name = mu_pairs_get(&app->pull_secrets, "");
    const char *source = name != NULL ? mu_pairs_get(&app->secrets, name) : NULL;
    return source != NULL && plug_is_registry_secret(source)
               ? source + strspn(source, "/")
               : NULL;
}

static inline char *plug_claim_of_app(const char *path, const struct mu_app *app)
{
    if (app->pod != NULL || plug_registry_secret_of_app(app) == NULL) {
        return NULL;
    }
    const struct plug_image image = plug_image_at(app, 0);
    mu_auto_free char *name = plug_image_task_name(&image);
    return plug_claim_of(path, name);
}

/* For a containerizer whose pull has failed: see find_copy() in pushed.h. Returns false
 * if there can be no copy. `claim` may be NULL. */
static inline bool
plug_copy_find(const struct mu_host *host, const char *claim, plug_copy_cb cb, void *arg)
{
    void *instance = NULL;
    const struct plug_pushed_calls *images =
        claim != NULL ? plug_pushed_find(host, &instance) : NULL;
    return images != NULL && images->find_copy(instance, claim, cb, arg);
}

static inline void plug_copy_forget(const struct mu_host *host, const void *arg)
{
    void *instance = NULL;
    const struct plug_pushed_calls *images = plug_pushed_find(host, &instance);
    if (images != NULL) {
        images->forget_copy(instance, arg);
    }
}

#endif
