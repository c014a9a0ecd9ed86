/* Lists the directories that this process, its tasks, and the servers beside it write to.
 * It touches no disk, so some of them may not exist. Loop thread only. */
#ifndef SUP_PLACES_H
#define SUP_PLACES_H

#include <muster/kind/api.h>

/* Add pairs of a path and its purpose, with the most important first. */
void sup_places_find(const struct mu_host *host,
                     const struct mu_core *core,
                     uint32_t roles,
                     struct mu_pairs *out);

#endif
