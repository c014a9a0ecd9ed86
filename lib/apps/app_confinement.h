/* Which native apps, pods and jobs get the restrictions of a Docker container.
 *
 * They are those that a deployer may define, whoever has stored them, because a deployer
 * can also push their image or open a shell in them. Their tasks have PLUG_LABEL_CONFINED
 * (containers/linux_info.h). The functions are pure. */
#ifndef PLUG_APP_CONFINEMENT_H
#define PLUG_APP_CONFINEMENT_H

#include <string.h>

#include <muster/app.h>

/* A native task without its own IPC namespace shares the key rings and the System V IPC
 * of the host's user with its id. Distributions give their accounts lower ids than these.
 */
static inline bool plug_is_spare_user(const char *user)
{
    if (user == NULL || strcmp(user, "nobody") == 0 || strcmp(user, "nobody:") == 0) {
        return user != NULL;
    }
    do {
        size_t len = strspn(user, "0123456789");
        if (user[0] == '0' || len < 5 || len > 9 || len != strcspn(user, ":")) {
            return false;
        }
        user += len + (user[len] == ':');
    } while (user[0] != '\0');
    return true;
}

/* Return true if all containers are native, and have an image and a spare user. */
static inline bool plug_app_needs_confinement(const struct mu_app *app)
{
    if (app->pod == NULL) {
        return app->container_type != MU_CONTAINER_DOCKER && app->image != NULL &&
               plug_is_spare_user(app->user);
    }
    for (size_t i = 0; i < app->pod->container_count; i++) {
        const struct mu_pod_container *c = &app->pod->containers[i];
        if (c->image == NULL ||
            !plug_is_spare_user(c->command.user != NULL ? c->command.user : app->user)) {
            return false;
        }
    }
    return true;
}

/* A definition of an earlier release has may_run_unconfined until its tasks change. */
static inline bool plug_app_is_confined(const struct mu_app *app)
{
    return !app->may_run_unconfined && plug_app_needs_confinement(app);
}

#endif
