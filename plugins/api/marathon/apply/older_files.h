/* The command of version 0.3.0 translates a Compose file without folders, links, owners
 * and the files that git ignores. Its `apply` must not take these from a service. Pure.
 */
#ifndef MRT_OLDER_FILES_H
#define MRT_OLDER_FILES_H

#include <muster/app.h>

/* Give the files of `app` what `stored` has of those. The contents are the app's. */
void mrt_older_files_inherit(struct mu_app *app, const struct mu_app *stored);

#endif
