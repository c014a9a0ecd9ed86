/* All URLs of the plugin, and the way of a request to its handler. */
#ifndef JAP_ROUTES_H
#define JAP_ROUTES_H

#include "request.h"

/* The name of the listener of --metronome_port. */
#define JAP_LISTENER "metronome"

/* The plugin frees api->bindings. */
int jap_routes_add(struct jap *api, struct mu_error *err);

#endif
