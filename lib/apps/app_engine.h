/* What ties a definition of the type DOCKER to a Docker engine. Placement and the check
 * before a host's switch share these rules. The functions are pure. */
#ifndef PLUG_APP_ENGINE_H
#define PLUG_APP_ENGINE_H

#include <muster/app.h>

#include "containers/compose_labels.h"
#include "containers/docker/needs.h"
#include "containers/images/pins.h"

static inline bool plug_app_is_docker(const struct mu_app *app)
{
    return app->pod == NULL && app->container_type == MU_CONTAINER_DOCKER;
}

/* Like plug_container_needs(), for the container that the app's tasks get. */
static inline uint32_t plug_app_needs(const struct mu_app *app,
                                      struct mu_buf *out_setting)
{
    /* It borrows from the app. */
    struct mu_container_info container = {.type = MU_CONTAINER_DOCKER,
                                          .privileged = app->privileged,
                                          .parameters = app->parameters,
                                          .volumes = app->volumes};
    if (app->network_mode == MU_APP_NET_CONTAINER && app->network_names.count > 0) {
        container.network = MU_NETWORK_USER;
        container.network_name = app->network_names.v[0];
    } else if (app->network_mode == MU_APP_NET_BRIDGE) {
        container.network = MU_NETWORK_BRIDGE;
    }
    uint32_t needs = plug_container_needs(&container, out_setting);
    for (size_t i = 0; app->network_mode != MU_APP_NET_HOST && i < app->mapping_count;
         i++) {
        needs |= app->mappings[i].has_host_port ? MU_CONTAINERIZER_BRIDGE : 0u;
    }
    bool waits_for_client = mu_pairs_get(&app->labels, PLUG_LABEL_ATTACHED) != NULL;
    return waits_for_client ? plug_needs_of_attached(needs) : needs;
}

static inline bool plug_app_needs_engine(const struct mu_app *app,
                                         struct mu_buf *out_setting)
{
    return (plug_app_needs(app, out_setting) & PLUG_OF_ENGINE) != 0;
}

/* No registry has confirmed the image, so it may exist only in the engines. */
static inline bool plug_has_unconfirmed_image(const struct mu_app *app)
{
    const struct plug_image image = plug_image_at(app, 0);
    return image.digest == NULL && mu_pairs_get(&app->image_warnings, image.part) != NULL;
}

#endif
