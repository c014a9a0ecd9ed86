/* The key `build`: which services are built, and with which options of `docker build`.
 * The request's callback does the work. */
#ifndef MU_CLI_TRANSLATE_BUILDS_H
#define MU_CLI_TRANSLATE_BUILDS_H

#include "cli/translate/apps.h"
#include "cli/translate/reading/project.h"

/* Give the built services, and those that name their images, the image and its facts. */
void cmp_builds_write(struct cmp_apps *all, const struct cmp_request *request);
/* Does the service's `pull_policy` ask for its `build` in place of a pull? */
bool cmp_builds_replace_pull(const struct cmp_node *service);

#endif
