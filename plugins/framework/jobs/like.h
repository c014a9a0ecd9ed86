/* What a run takes from the app that its job is `like`. Pure. */
#ifndef MU_JOBS_LIKE_H
#define MU_JOBS_LIKE_H

#include <muster/app.h>

/* Add the image, user, memory, variables, secrets, files and downloads of `app` to
 * `task`, unless `task` has its own. With has_volumes, also add the mounts that put the
 * app's persistent volumes at their places. */
void like_merge(struct mu_app *task, const struct mu_app *app, bool has_volumes);
/* Put `task` into the private network and the segments of `app`, unless `app` is not
 * there or `task` has chosen otherwise. Returns whether both are there. */
bool like_join_network(struct mu_app *task, const struct mu_app *app);

#endif
