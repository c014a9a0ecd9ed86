/* A view of the app scheduler that tells which agent may get the registry credentials for
 * a pre-pull. It is no part of the stable ABI. */
#ifndef PLUG_PREPARED_VIEW_H
#define PLUG_PREPARED_VIEW_H

#include <muster/app.h>

/* A key of MU_Q_APP_VERSIONS, if the id of an instance that is being prepared follows. */
#define PLUG_VERSION_PREPARED "prepared:"

struct plug_prepared_row {
    const struct mu_app *app;
    const char *agent_id;
};

#endif
