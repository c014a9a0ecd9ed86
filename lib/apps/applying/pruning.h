/* Which stored apps and jobs a request with definitions answers for. Pure. */
#ifndef PLUG_APPLYING_PRUNING_H
#define PLUG_APPLYING_PRUNING_H

#include <stdio.h>

#include "apps/app_secrets.h"

/* In the request's list `keep`, a group's id with this ending stands for its subgroups.
 */
#define PLUG_KEEP_SUBGROUPS "/*/"

/* Is the app or job at `path` in one of the request's groups? Both lists are sorted. */
static inline bool plug_is_in_named_group(const struct mu_strings *groups,
                                          const struct mu_strings *kept,
                                          const char *path)
{
    char group[MU_APP_ID_MAX + sizeof(PLUG_KEEP_SUBGROUPS)];
    (void)snprintf(group, MU_APP_ID_MAX, "%s", path);
    bool is = plug_texts_have(groups, "/"), is_parent = true;
    for (char *slash; !is && (slash = strrchr(group, '/')) != NULL; is_parent = false) {
        memcpy(slash, PLUG_KEEP_SUBGROUPS, sizeof(PLUG_KEEP_SUBGROUPS));
        bool is_kept = !is_parent && plug_texts_have(kept, group);
        *slash = '\0';
        is = !is_kept && plug_texts_have(groups, group);
    }
    return is;
}

#endif
