/* A list of what the guards have found (guards.h). It owns all its strings. */
#ifndef MU_APPS_MACHINE_GUARDS_HAZARDS_H
#define MU_APPS_MACHINE_GUARDS_HAZARDS_H

#include <muster/kind/api.h>

struct hazards {
    struct mu_hazard *v;
    size_t count, cap;
    struct mu_strings texts;
};

/* Append a copy. */
void hazards_add(struct hazards *all, const struct mu_hazard *hazard);
void hazards_release(struct hazards *all);

#endif
