/* The limits of a person whose role may not reach the hosts. Such a person is *walled*.
 * No function here refuses or hides anything for anybody else. Loop thread.
 *
 * A walled person may store only harmless definitions (harmless.h). A definition that is
 * not harmless belongs to the administrators, and so does all that decides what it runs:
 * its volumes, its secrets, and the app that it is like.
 *
 * The refusals return 0, or else 403 or 503 with the reason in `out`. */
#ifndef PLUG_WALLS_H
#define PLUG_WALLS_H

#include "apps/job_view.h"
#include "rights/viewer.h"

bool plug_is_walled(const struct plug_viewer *v);
/* The end of "An administrator can allow it with ...": one of the two texts. */
const char *
plug_remedy(const struct plug_viewer *v, const char *for_acls, const char *for_role);

/* For an app or a pod that is new, or that changes in more than its instances. */
int plug_wall_app_refusal(const struct plug_viewer *v,
                          const struct mu_app *app,
                          struct mu_buf *out);
/* For a new or changed job. `had` is the stored job, or NULL. */
int plug_wall_job_refusal(const struct plug_viewer *v,
                          const struct plug_job_row *job,
                          const struct plug_job_row *had,
                          struct mu_buf *out);
/* For a change of the data in an app's volumes, and for its deletion. */
int plug_wall_data_refusal(const struct plug_viewer *v,
                           const char *app_id,
                           struct mu_buf *out);
int plug_wall_secret_refusal(const struct plug_viewer *v,
                             const char *name,
                             struct mu_buf *out);
bool plug_wall_admits_image(const struct plug_viewer *v, const char *name);
bool plug_wall_admits_shell(const struct plug_viewer *v, const struct mu_task_info *t);
/* Only the frameworks of the apps and of the jobs have groups. */
bool plug_wall_admits_framework(const struct plug_viewer *v, const char *id);

/* app_id NULL: of all apps. */
bool plug_sees_variables(const struct plug_viewer *v, const char *app_id);
/* Return a reference to the definition as the person may read it. */
struct mu_app *plug_app_shown(const struct plug_viewer *v, const struct mu_app *app);

static inline void plug_app_drop(struct mu_app **app)
{
    mu_app_unref(*app);
}
/* Declares a reference that ends with its block. */
#define PLUG_AUTO_APP __attribute__((cleanup(plug_app_drop))) struct mu_app

#endif
