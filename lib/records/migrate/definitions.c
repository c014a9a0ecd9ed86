/* See definitions.h. */
#include "records/migrate/definitions.h"

#include <string.h>

#include "apps/applying/owners.h"
#include "base/alloc.h"

/* Releases up to 0.6.0 store the ids of pods and of apps with volumes under other keys.
 */
const char *migrate_app_id(struct mu_jr *r, const struct mu_jv *o)
{
    static const char *const keys[] = {"id", "pod_id", "tied_id", "lending_id"};
    const char *id = NULL;
    for (size_t i = 0; id == NULL && i < MU_COUNT_OF(keys); i++) {
        id = mu_jr_string(r, o, keys[i]);
    }
    return id;
}

/* If an app limits its clients, releases up to 0.6.0 write only its inner ports to
 * "exposed". */
const char *migrate_exposed_key(const struct mu_jv *o)
{
    return mu_jv_get(o, "guarded") != NULL ? "guarded" : "exposed";
}

/* Releases up to 0.6.0 put an `allowFrom` that admits nobody in front of the options of a
 * domain with a password. */
static void migrate_closed_options(struct mu_app *app)
{
    static const char closed[] = "{\"allowFrom\":[\"100::\"],";
    for (size_t i = 0; i < app->exposed_options.count; i++) {
        char *json = app->exposed_options.v[i].value;
        if (strstr(json, "\"basicAuth\":") != NULL &&
            strncmp(json, closed, strlen(closed)) == 0) {
            const char *own = json + strlen(closed);
            memmove(json + 1, own, strlen(own) + 1);
        }
    }
}

/* A CLI before 0.5.0 wrote a retired owner without `networks`, which means the host's. No
 * task uses that network, but it would lock a deployer out of the volumes. Such an owner
 * has an image and persistent volumes, and nothing else of a service. */
static void migrate_retired_owner(struct mu_app *app)
{
    size_t mounts = app->volumes.count + app->borrows.count + app->externals.count +
                    app->files.count + app->fetch.count;
    size_t settings = app->args.count + app->env.count + app->secrets.count +
                      app->parameters.count + app->port_count + app->checks.count;
    if (plug_is_retired_owner(app) && app->network_mode == MU_APP_NET_HOST &&
        app->pod == NULL && app->cmd == NULL && mounts + settings == 0) {
        app->network_mode = MU_APP_NET_NONE;
    }
}

void migrate_app(struct mu_app *app)
{
    migrate_closed_options(app);
    migrate_retired_owner(app);
}
