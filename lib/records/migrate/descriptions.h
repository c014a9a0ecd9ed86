/* Describes a Compose service that a release before 0.6.0 has stored
 * (<muster/compose.h>).
 *
 * Its labels and the names of its volumes give the mounts. Its earlier versions show
 * which data it has shared, and a service that was stopped at the upgrade has no other
 * record of that. Each later description passes these facts on. Pure. */
#ifndef MU_RECORDS_MIGRATE_DESCRIPTIONS_H
#define MU_RECORDS_MIGRATE_DESCRIPTIONS_H

#include <muster/compose.h>

struct migrate_history {
    const struct mu_app *const *versions; /* the oldest comes first */
    size_t count;
    bool has_first; /* versions[0] has created the app */
};

bool migrate_lacks_description(const struct mu_app *app);
/* `app` is the current definition, and `own` its history. `siblings` are the other apps
 * of its group. The caller owns the result. */
struct mu_compose *migrate_describe(const struct mu_app *app,
                                    const struct migrate_history *own,
                                    const struct migrate_history *siblings,
                                    size_t sibling_count);

#endif
