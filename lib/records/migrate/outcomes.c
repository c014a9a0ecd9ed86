/* See outcomes.h. The words here are those of released versions, so they never change. */
#include "records/migrate/outcomes.h"

#include <string.h>

#include <muster/kind/api.h>

#include "apps/app_ports.h"
#include "base/alloc.h"

/* Releases up to 0.6.0 add a resource that no agent offers while a home's ports or
 * volumes change. */
void migrate_home_resources(struct mu_resources *resources)
{
    struct mu_resources bar = {0};
    int rc = mu_resources_add_scalar(&bar, "muster_new_ports", "*", 1000, NULL);
    rc = rc < 0 ? rc : mu_resources_subtract(resources, &bar, NULL);
    (void)rc; /* most homes lack the resource */
    mu_resources_release(&bar);
}

/* A leader before 0.6.0 has stored the published ports that answered, by their numbers on
 * the gateways. */
uint16_t migrate_answered_port(const struct mu_app *def,
                               const struct mu_exposed *e,
                               const uint16_t *ports,
                               size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (ports[i] == e->public_port) {
            return plug_gateway_target(def, e);
        }
    }
    return 0;
}

/* Only a user rolls a paused release back. A release pauses if its definition says so, or
 * if its rollback was refused. */
uint32_t migrate_rollback(const struct mu_app *version, const char *reason)
{
    bool has_paused = version->release.pauses_on_failure ||
                      strstr(reason, "The rollback was refused") != NULL;
    return has_paused ? MU_ROLLBACK_BY_USER : MU_ROLLBACK_AUTOMATIC;
}

/* Release 0.2.0 stores one sentence. Not every reader of a run may see a quota's numbers.
 */
void migrate_run_reason(char *reason, char **quota, uint32_t *detail_at)
{
    static const char failed[] = "The task has failed on ";
    if (reason == NULL || *quota != NULL || *detail_at > 0) {
        return;
    }
    const char *colon = strstr(reason, ": ");
    char *numbers = strstr(reason, " (role ");
    if (colon != NULL && strncmp(reason, failed, strlen(failed)) == 0) {
        *detail_at = (uint32_t)(colon - reason) + 2;
    } else if (numbers != NULL) {
        size_t len = strlen(numbers);
        *quota = mu_xstrndup(numbers, numbers[len - 1] == '.' ? len - 1 : len);
        memcpy(numbers, ".", sizeof("."));
    }
}

bool migrate_run_is_stopped_by_user(const char *reason)
{
    return reason != NULL && strstr(reason, "A user has stopped the run") == reason;
}
