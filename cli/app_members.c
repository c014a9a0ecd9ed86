/* See app_members.h. */
#include "cli/app_members.h"

#include <string.h>

#include "base/alloc.h"
#include "base/nearest.h"

/* If two names are equally similar to a misspelled name, the error suggests the earlier
 * of the two. So the frequently used names come first. "image" is short for
 * container.docker.image. */
static const char *const members[] = {
    "cmd",
    "mem",
    "cpus",
    "instances",
    "image",
    "env",
    "labels",
    "disk",
    "gpus",
    "args",
    "user",
    "container",
    "networks",
    "portDefinitions",
    "ports",
    "requirePorts",
    "healthChecks",
    "readinessChecks",
    "check",
    "constraints",
    "dependencies",
    "fetch",
    "uris",
    "secrets",
    "resourceLimits",
    "upgradeStrategy",
    "unreachableStrategy",
    "killSelection",
    "taskKillGracePeriodSeconds",
    "backoffSeconds",
    "backoffFactor",
    "maxLaunchDelaySeconds",
    "acceptedResourceRoles",
    "role",
    "executor",
    "executorResources",
    "ipAddress",
    "residency",
    "storeUrls",
    "taskRateLimit",
    "tty",
    "version",
};

int cli_check_member(const json_t *current, const char *path, struct mu_error *err)
{
    /* Check only the first part of the path. The master checks the members inside of it.
     */
    mu_auto_free char *name = mu_xstrndup(path, strcspn(path, "."));
    for (size_t i = 0; i < MU_COUNT_OF(members); i++) {
        if (strcmp(members[i], name) == 0) {
            return 0;
        }
    }
    /* A newer master may have members that are not in the table. */
    if (json_object_get(current, name) != NULL) {
        return 0;
    }
    const char *nearest = nearest_name(name, members, MU_COUNT_OF(members));
    return mu_fail(err, MU_E_INVALID, "apps have no '%.60s'%s%s%s", name,
                   nearest != NULL ? "; did you mean '" : "",
                   nearest != NULL ? nearest : "", nearest != NULL ? "'?" : "");
}
