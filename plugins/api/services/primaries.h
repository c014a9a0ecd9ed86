/* Remembers the host of each app's primary, to report when the primary has moved. The
 * primary is the instance that passes the app's first role check. Nothing is stored, so a
 * new leader only knows where the primary is now. Loop thread only. */
#ifndef SVL_PRIMARIES_H
#define SVL_PRIMARIES_H

#include <muster/problems.h>

#include "roles.h"

struct svl_primaries { /* a zeroed one is empty */
    struct mu_map by_app;
};

/* Call this after a result of the app's role check. `a` may be NULL. */
void svl_primaries_update(struct svl_primaries *all,
                          const struct mu_host *host,
                          const struct svl_roles *roles,
                          const struct svl_app *a);
/* Return a sentence about a recent move, or NULL. The caller frees it. */
char *svl_primaries_note(const struct svl_primaries *all,
                         const struct mu_host *host,
                         const char *app_id);
/* Forget the apps that are not in `apps`, or all if that is NULL. */
void svl_primaries_prune(struct svl_primaries *all, const struct mu_map *apps);

#endif
