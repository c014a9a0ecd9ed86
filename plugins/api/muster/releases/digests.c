/* See digests.h. */
#include "releases/digests.h"

#include "containers/images/pins.h"
#include "kit/alloc.h"
#include "kit/json_members.h"

void mst_write_images(struct mu_jw *w, const struct mu_app *app)
{
    if (app->image_digests.count + app->image_warnings.count == 0) {
        return;
    }
    plug_kv_array(w, "images");
    for (size_t i = 0; i < plug_image_count(app); i++) {
        const struct plug_image image = plug_image_at(app, i);
        if (image.name != NULL) {
            mu_jw_object_begin(w);
            plug_kv_optional(w, "container", app->pod != NULL ? image.part : NULL);
            mu_jw_kv_string(w, "image", image.name);
            plug_kv_optional(w, "digest", image.digest);
            mu_jw_kv_bool(w, "pending", image.is_pending);
            plug_kv_optional(w, "warning",
                             mu_pairs_get(&app->image_warnings, image.part));
            mu_jw_object_end(w);
        }
    }
    mu_jw_array_end(w);
}

void mst_write_image_warnings(struct mu_jw *w, const struct mu_app *app)
{
    for (size_t i = 0; app->image_warnings.count > 0 && i < plug_image_count(app); i++) {
        const struct plug_image image = plug_image_at(app, i);
        const char *why = mu_pairs_get(&app->image_warnings, image.part);
        if (why != NULL && image.name != NULL) {
            mu_auto_free char *text = plug_format(
                image.digest != NULL
                    ? "%s may not run the newest image of '%s'. %s"
                    : "%s runs '%s' by its tag, so a rollback or a replacement may get "
                      "another image. %s",
                app->id, image.name, why);
            mu_jw_string(w, text);
        }
    }
}
