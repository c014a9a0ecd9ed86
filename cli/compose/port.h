/* `muster compose port`, and the ports of a deployed service. */
#ifndef MU_CLI_COMPOSE_PORT_H
#define MU_CLI_COMPOSE_PORT_H

#include "cli/compose/project.h"

struct verb_exposure {
    const char *address, *protocol;
    int inner, outer; /* outer is 0 if no gateway publishes the port */
};

/* `entry` is an element of the definition's `expose`. Pure. */
struct verb_exposure verb_exposure_of(const json_t *definition, const json_t *entry);
int verb_port(struct verb *v);

#endif
