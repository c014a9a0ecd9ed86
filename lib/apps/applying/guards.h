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
    PLUG_GUARD_DOCKER_ONLY = 1 << 7,
    PLUG_GUARDS_ALL = (1 << 8) - 1,
    /* The CLI's --force skips these. The others protect data. */
    PLUG_GUARDS_OF_FORCE = PLUG_GUARD_DEPLOYMENTS | PLUG_GUARD_MANUAL_SETTINGS |
                           PLUG_GUARD_JOB_RUNS | PLUG_GUARD_SUBPROJECTS |
                           PLUG_GUARD_DOCKER_ONLY,
};

/* For the checks that have no name in `allow`, and protect no data. */
static inline bool plug_guards_are_forced(uint32_t allowed)
{
    return (allowed & PLUG_GUARDS_OF_FORCE) == PLUG_GUARDS_OF_FORCE;
}

/* Returns 0 for an unknown name. */
static inline uint32_t plug_guard_parse(const char *name)
{
    static const char *const names[] = {
        "cancel-deployments",   "data-loss",     "shared-data",
        "drop-manual-settings", "stop-job-runs", "empty-volumes",
        "subprojects",          "docker-only",   NULL};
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

/* One kind of risk that the app scheduler finds. */
struct plug_hazard_row {
    uint32_t kind; /* enum mu_hazard_kind */
    /* The `kind` of a plan's hazards, and the `code` of a refusal. It never changes. */
    const char *code;
    const char *guard; /* the value of `allow` that accepts the risk */
};

/* The last row is zeroed. */
static inline const struct plug_hazard_row *plug_hazard_rows(void)
{
    static const struct plug_hazard_row rows[] = {
        {MU_HAZARD_ANONYMOUS_VOLUME, "anonymousVolume", "data-loss"},
        {MU_HAZARD_UNMOUNTED_VOLUME, "unmountedVolume", "data-loss"},
        {MU_HAZARD_SECOND_INSTANCE, "secondInstance", "shared-data"},
        {MU_HAZARD_SECOND_SERVICE, "secondService", "shared-data"},
        {MU_HAZARD_NEEDS_DOCKER, "needsDocker", "docker-only"},
        {MU_HAZARD_SPLIT_DATA, "splitData", "data-loss"},
        {MU_HAZARD_REPLACED_FOLDER, "replacedBindMount", "data-loss"},
        {0},
    };
    return rows;
}

/* For 0, the result is the zeroed row. */
static inline const struct plug_hazard_row *plug_hazard_of_kind(uint32_t kind)
{
    const struct plug_hazard_row *row = plug_hazard_rows();
    while (row->kind != 0 && row->kind != kind) {
        row++;
    }
    return row;
}

/* An unknown code, from a newer leader, counts as a loss of data. */
static inline const char *plug_hazard_guard(const char *code)
{
    for (const struct plug_hazard_row *row = plug_hazard_rows(); row->kind != 0; row++) {
        if (strcmp(row->code, code) == 0) {
            return row->guard;
        }
    }
    return "data-loss";
}

/* The `accepted_hazards` of a command that skips these guards. */
static inline uint32_t plug_guards_hazards(uint32_t allowed)
{
    uint32_t hazards = 0;
    for (const struct plug_hazard_row *row = plug_hazard_rows(); row->kind != 0; row++) {
        hazards |= (allowed & plug_guard_parse(row->guard)) != 0 ? row->kind : 0;
    }
    return hazards;
}

#endif
