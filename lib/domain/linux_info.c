/* See linux_info.h. */
#include "domain/linux_info.h"

#include <string.h>

#include "containers/linux_info.h"
#include "domain/message.h"

enum {
    NEEDS_RIGHTS = 1,
    NEEDS_LINUX_INFO = 2,
    NEEDS_ROOT = 4,
};

unsigned linux_info_needs(const struct mu_pairs *parameters)
{
    static const struct {
        const char *key, *value; /* value NULL: any */
        unsigned needs;
    } rows[] = {
        {PLUG_EFFECTIVE_CAPABILITIES, NULL, NEEDS_RIGHTS | NEEDS_ROOT},
        {PLUG_BOUNDING_CAPABILITIES, NULL, NEEDS_RIGHTS | NEEDS_ROOT},
        {PLUG_SECCOMP_PROFILE, NULL, NEEDS_RIGHTS},
        {PLUG_RLIMIT, NULL, NEEDS_LINUX_INFO},
        {PLUG_IPC_MODE, NULL, NEEDS_LINUX_INFO},
        {PLUG_IPC_MODE, PLUG_IPC_PRIVATE, NEEDS_ROOT},
        {PLUG_SHARE_PID, "true", NEEDS_LINUX_INFO},
        {PLUG_SHARE_PID, "false", NEEDS_ROOT},
    };
    unsigned needs = 0;
    for (size_t i = 0; i < parameters->count; i++) {
        const struct mu_pair *p = &parameters->v[i];
        const char *slash = strchr(p->key, '/');
        for (size_t k = 0; k < sizeof(rows) / sizeof(rows[0]); k++) {
            if (strcmp(slash != NULL ? slash + 1 : p->key, rows[k].key) == 0 &&
                (rows[k].value == NULL || strcmp(p->value, rows[k].value) == 0)) {
                needs |= rows[k].needs;
            }
        }
    }
    return needs;
}

const char *linux_info_obstacle(const struct mu_pairs *parameters, uint32_t abilities)
{
    unsigned needs = linux_info_needs(parameters);
    if (needs == 0 || mu_pairs_get(parameters, PLUG_MAY_RUN_UNCONFINED) != NULL) {
        return NULL;
    }
    if ((abilities & MU_LACKS_CONFINEMENT) != 0) {
        return "does not run such tasks with the containerizer 'native'";
    }
    if ((needs & NEEDS_ROOT) != 0 && (abilities & MU_LACKS_ROOT) != 0) {
        return "does not run as root";
    }
    return NULL;
}

bool linux_info_has_rights(const struct mu_app *app)
{
    return app->container_type == MU_CONTAINER_MESOS &&
           (linux_info_needs(&app->parameters) & NEEDS_RIGHTS) != 0;
}

bool linux_info_is_optional(const struct mu_app *app)
{
    return app->may_run_unconfined && linux_info_has_rights(app);
}
