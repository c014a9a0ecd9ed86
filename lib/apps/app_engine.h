/* What ties a definition of the type DOCKER to a Docker engine. Placement and the check
 * before a host's switch share these rules. The functions are pure. */
#ifndef PLUG_APP_ENGINE_H
#define PLUG_APP_ENGINE_H

#include <muster/app.h>

#include "containers/docker/engine_only.h"
#include "containers/images/pins.h"

static inline bool plug_app_is_docker(const struct mu_app *app)
{
    return app->pod == NULL && app->container_type == MU_CONTAINER_DOCKER;
}

/* Like plug_needs_engine(), for the container that the app's tasks get. */
static inline bool plug_app_needs_engine(const struct mu_app *app,
                                         struct mu_buf *out_setting)
{
    /* It borrows from the app. */
    struct mu_container_info container = {.type = MU_CONTAINER_DOCKER,
                                          .parameters = app->parameters,
                                          .volumes = app->volumes};
    if (app->network_mode == MU_APP_NET_CONTAINER && app->network_names.count > 0) {
        container.network = MU_NETWORK_USER;
        container.network_name = app->network_names.v[0];
    }
    return plug_needs_engine(&container, out_setting);
}

/* No registry has confirmed the image, so it may exist only in the engines. */
static inline bool plug_has_unconfirmed_image(const struct mu_app *app)
{
    const struct plug_image image = plug_image_at(app, 0);
    return image.digest == NULL && mu_pairs_get(&app->image_warnings, image.part) != NULL;
}

#endif
