/* The leader's guards that a request can skip one by one, with `allow`. `force` skips all
 * of them. Release records store these bits, so their values never change. */
#ifndef MU_APPS_APPLYING_GUARDS_H
#define MU_APPS_APPLYING_GUARDS_H

#include <string.h>

#include <muster/kind/api.h>

enum plug_guard {
    PLUG_GUARD_DEPLOYMENTS = 1 << 0,
    PLUG_GUARD_DATA_LOSS = 1 << 1,
    PLUG_GUARD_SHARED_DATA = 1 << 2,
    PLUG_GUARD_MANUAL_SETTINGS = 1 << 3,
    PLUG_GUARD_JOB_RUNS = 1 << 4,
    PLUG_GUARD_EMPTY_VOLUMES = 1 << 5,
    PLUG_GUARD_SUBPROJECTS = 1 << 6,
    PLUG_GUARDS_ALL = (1 << 7) - 1,
};

/* Returns 0 for an unknown name. */
static inline uint32_t plug_guard_parse(const char *name)
{
    static const char *const names[] = {
        "cancel-deployments", "data-loss",     "shared-data", "drop-manual-settings",
        "stop-job-runs",      "empty-volumes", "subprojects", NULL};
    for (unsigned i = 0; names[i] != NULL; i++) {
        if (strcmp(names[i], name) == 0) {
            return 1U << i;
        }
    }
    return 0;
}

/* The same for a query parameter such as "allow=data-loss". */
static inline uint32_t plug_guard_parse_parameter(const char *parameter)
{
    size_t len = strlen("allow=");
    return strncmp(parameter, "allow=", len) == 0 ? plug_guard_parse(parameter + len) : 0;
}

/* The `accepted_hazards` of a command that skips these guards. */
static inline uint32_t plug_guards_hazards(uint32_t allowed)
{
    uint32_t hazards = 0;
    if ((allowed & PLUG_GUARD_DATA_LOSS) != 0) {
        hazards |= MU_HAZARD_ANONYMOUS_VOLUME | MU_HAZARD_UNMOUNTED_VOLUME;
    }
    if ((allowed & PLUG_GUARD_SHARED_DATA) != 0) {
        hazards |= MU_HAZARD_SECOND_INSTANCE | MU_HAZARD_SECOND_SERVICE;
    }
    return hazards;
}

/* True if PLUG_GUARD_SHARED_DATA covers this `kind` of a plan's hazards. */
static inline bool plug_hazard_shares_data(const char *kind)
{
    return strcmp(kind, "secondService") == 0 || strcmp(kind, "secondInstance") == 0;
}

#endif
