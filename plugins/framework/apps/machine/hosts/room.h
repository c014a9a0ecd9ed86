/* Estimates whether a host could take one more instance, without an offer of that host.
 * The master says what the tasks of all frameworks use there. It does not know the
 * launches that the registry is still storing, so the answer is no promise. */
#ifndef MU_APPS_MACHINE_HOSTS_ROOM_H
#define MU_APPS_MACHINE_HOSTS_ROOM_H

#include "launch/constraints.h"

struct known_host;
struct scheduler;

/* A search for a better host looks at no more hosts than this. */
#define ROOM_HOSTS_MAX 32u

/* Does a constraint of the app depend on where its other instances are? */
bool room_depends_on_others(const struct mu_app *app);
/* h may be NULL. `placed` is as in constraint_allows(). */
bool room_is_on(const struct scheduler *s,
                const struct known_host *h,
                const struct mu_app *def,
                const struct constraint_place *placed,
                size_t placed_count);
/* Would a new volume of def lie on a nearly full disk of this agent? */
bool room_is_low_for_volumes(const struct scheduler *s,
                             const struct mu_app *def,
                             const char *agent_id);

#endif
