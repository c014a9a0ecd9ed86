/* Single volumes of a home (homes.h) that come and go while the others stay.
 *
 * resize.h adds a volume. The master offers it before its agent has confirmed it, so the
 * home lists it as `added`. If the agent then reports that it lacks the volume, the home
 * forgets it, and resize.h creates it again.
 *
 * A volume that the app does not name any more is called dropped. It stays among the
 * home's resources, and no task of the app mounts it. Only a user's command dooms it. It
 * is destroyed when the registry has stored that. If a step of the deletion is lost, the
 * volume appears again as a dropped one. */
#ifndef MU_APPS_MACHINE_HOMES_SINGLE_H
#define MU_APPS_MACHINE_HOMES_SINGLE_H

#include "machine/homes/homes.h"
#include "machine/homes/resize.h"

/* h is about to get the resources `next` for def. Note the volumes that are new. */
void single_note_added(struct scheduler *s,
                       struct sched_home *h,
                       const struct mu_app *def,
                       const struct mu_resources *next);
/* A task of def runs in h, which may be NULL. So the volumes of def exist. */
void single_confirm(struct scheduler *s, struct sched_home *h, const struct mu_app *def);
/* `agent` has the total resources of an agent that has registered. */
void single_on_report(struct scheduler *s, const struct mu_agent_info *agent);

/* A user deletes the dropped volume with this container path. Without `wipes`, its agent
 * retains the data. */
void single_doom(struct scheduler *s, struct sched_home *h, const char *path, bool wipes);
bool single_is_doomed(const struct sched_home *h, const char *path);
/* Take the doomed volumes out of `offered`, which is the part of an offer that is
 * reserved for h. */
void single_hide_doomed(const struct sched_home *h, struct mu_resources *offered);
/* Destroy the doomed volumes that this offer of h's agent has, and forget the others. */
void single_use_offer(struct scheduler *s,
                      struct sched_home *h,
                      const struct resize_offer *o);

#endif
