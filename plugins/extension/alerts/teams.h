/* What people with a role below `admin` may do with alerts. Their receivers get only the
 * alerts of their own apps, and the leader sends those only to public addresses. The mark
 * for that is among the sealed settings. Loop thread. */
#ifndef ALERTS_TEAMS_H
#define ALERTS_TEAMS_H

#include "driver.h"

#define AL_PUBLIC_ONLY "publicOnly"

bool al_is_of_team(const struct alerts *a, const char *principal);
/* `apps` is a list as in struct al_receiver. Always true for an administrator. */
bool al_may_with_apps(const struct alerts *a,
                      const char *principal,
                      enum mu_action action,
                      const char *apps);
/* Why the person may not replace, remove or test this receiver, or NULL. */
const char *al_team_obstacle(const struct alerts *a,
                             const char *principal,
                             const struct al_receiver *r);
/* Likewise, for storing a receiver of these apps in this slot. */
const char *al_team_put_obstacle(const struct alerts *a,
                                 const char *principal,
                                 const struct al_receiver *r,
                                 const char *apps);

#endif
