/* The health check of a service: its own, or its image's. */
#ifndef MU_CLI_TRANSLATE_HEALTH_H
#define MU_CLI_TRANSLATE_HEALTH_H

#include "cli/translate/apps.h"

/* The app must have its port mappings. */
void cmp_health_write(struct cmp_apps *all, struct cmp_app *a);
/* Return true if the image has a HEALTHCHECK that counts, or may have one. */
bool cmp_image_may_check(const struct cmp_app *a);

#endif
