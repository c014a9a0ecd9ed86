/* Tells the services of Compose files from other apps. Compose services follow Docker
 * Compose's rules for images, health and restarts, and other apps follow Marathon's.
 * Pure. */
#ifndef MU_APPS_COMPOSE_SERVICE_H
#define MU_APPS_COMPOSE_SERVICE_H

#include <string.h>

#include <muster/app.h>

/* The name of a service's anonymous volume begins with this word and a hyphen. */
#define PLUG_ANONYMOUS_VOLUME "at"

/* Every released CLI gives each service this label, in both network forms. */
static inline bool plug_has_compose_label(const struct mu_pairs *labels)
{
    const char *value = mu_pairs_get(labels, "MUSTER_PORT_VARIABLES");
    return value != NULL && strcmp(value, "false") == 0;
}

static inline bool plug_is_compose_service(const struct mu_app *app)
{
    return plug_has_compose_label(&app->labels);
}

#endif
