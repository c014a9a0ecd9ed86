/* The rule for pushed images and blobs in the definitions of apps, pods and jobs. Loop
 * thread. */
#ifndef PLUG_IMAGES_RIGHTS_H
#define PLUG_IMAGES_RIGHTS_H

#include "apps/task_files.h"
#include "containers/images/local.h"
#include "containers/images/pins.h"
#include "interfaces/pushed_images.h"

static inline bool plug_names_image(const struct mu_app *app, const char *name)
{
    for (size_t i = 0; app != NULL && i < plug_image_count(app); i++) {
        const char *own = plug_image_at(app, i).name;
        if (own != NULL && strcmp(own, name) == 0) {
            return true;
        }
    }
    return false;
}

static inline int plug_blobs_refusal(const struct mu_host *host,
                                     const char *path,
                                     const struct mu_app *app,
                                     const struct mu_app *had,
                                     bool is_dry_run,
                                     struct mu_buf *out)
{
    int status = 0;
    for (size_t i = 0; status == 0 && i < app->files.count; i++) {
        const struct mu_task_file *f = &app->files.v[i];
        if (f->kind != MU_FILE_BLOB ||
            (had != NULL && plug_files_have_blob(&had->files, f->source))) {
            continue;
        }
        void *instance = NULL;
        const struct plug_pushed_calls *images = plug_pushed_find(host, &instance);
        if (images == NULL) {
            (void)mu_buf_printf(out,
                                "The 'blob' at %s of '%s' needs the image store. Start "
                                "the masters with the extension 'images'.",
                                f->path, path);
            return 422;
        }
        status = images->refusal(instance, path, f->source, is_dry_run, out);
    }
    return status;
}

/* Returns 0, or an HTTP status with the reason in `out`. `had` is the stored definition,
 * or NULL. Its images are exempt, so that an app whose image is lost can still be scaled.
 */
static inline int plug_images_refusal(const struct mu_host *host,
                                      const char *path,
                                      const struct mu_app *app,
                                      const struct mu_app *had,
                                      bool is_dry_run,
                                      struct mu_buf *out)
{
    int status = plug_blobs_refusal(host, path, app, had, is_dry_run, out);
    for (size_t i = 0; status == 0 && i < plug_image_count(app); i++) {
        const char *name = plug_image_at(app, i).name;
        void *instance = NULL;
        if (plug_image_is_local(name) && !plug_names_image(had, name)) {
            (void)mu_buf_printf(
                out,
                "The image '%s' of '%s' is on your computer, so only 'muster apply' can "
                "push it. Use that command, or 'muster image push'.",
                name, path);
            return 422;
        }
        const struct plug_pushed_calls *images =
            plug_image_is_pushed(name) && !plug_names_image(had, name)
                ? plug_pushed_find(host, &instance)
                : NULL;
        status =
            images != NULL ? images->refusal(instance, path, name, is_dry_run, out) : 0;
    }
    return status;
}

#endif
