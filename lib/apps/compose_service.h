/* Tells the services of Compose files from other apps. Compose services follow Docker
 * Compose's rules for images, health and restarts, and other apps follow Marathon's.
 *
 * The description answers (<muster/compose.h>). For a definition that has none yet, the
 * answers are those of plug_compose_derive(). Pure. */
#ifndef MU_APPS_COMPOSE_SERVICE_H
#define MU_APPS_COMPOSE_SERVICE_H

#include <muster/compose.h>

#include "apps/compose/conventions.h"

/* The task of a job counts too. */
static inline bool plug_is_compose_service(const struct mu_app *app)
{
    return app->compose != NULL ? app->compose->service != NULL
                                : plug_has_label_of_service(&app->labels);
}

/* Is it a holder, or the app of a service that was removed? */
static inline bool plug_is_volume_owner(const struct mu_app *app)
{
    return app->compose != NULL ? app->compose->only_owns_volumes
                                : mu_pairs_get(&app->labels, PLUG_LABEL_HOLDER) != NULL;
}

static inline bool plug_is_of_compose(const struct mu_app *app)
{
    return plug_is_compose_service(app) || plug_is_volume_owner(app);
}

static inline bool plug_is_in_private_project(const struct mu_app *app)
{
    return app->compose != NULL ? app->compose->is_private
                                : mu_pairs_get(&app->labels, PLUG_LABEL_PRIVATE) != NULL;
}

/* A task has no description, because agents of all versions must understand it. */
static inline bool plug_is_task_of_service(const struct mu_task_info *task)
{
    return plug_has_label_of_service(&task->labels);
}

/* The documented meaning of the label, for any app. Such an app also pins its digest. */
static inline bool plug_omits_port_variables(const struct mu_app *app)
{
    return plug_has_label_of_service(&app->labels);
}

#endif
