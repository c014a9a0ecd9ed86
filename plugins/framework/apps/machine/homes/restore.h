/* Homes whose volumes get the data of kept volumes (domain/kept.h).
 *
 * A restore adds a home that has an agent but no resources. With an offer of that agent,
 * the home is made like any other, and its CREATE names the kept volumes. Such a home
 * never times out, because its instance must not start elsewhere with empty volumes.
 * Instead the scheduler repeats the attempt with the same volume ids, which does no harm
 * if an earlier attempt has moved the data. The restore is over when a task runs in the
 * home.
 *
 * After a switch (`quiet` of the command), the kept volumes are the only true copy, and
 * must not expire. So such a home is made even if no instance can start there. */
#ifndef MU_APPS_MACHINE_HOMES_RESTORE_H
#define MU_APPS_MACHINE_HOMES_RESTORE_H

#include "machine/homes/homes.h"
#include "machine/homes/resources.h"

/* Return true if h is being restored and has no resources. */
bool restore_needs_room(const struct sched_home *h);
/* h needs room. Return true if this offer is the place to look for it. */
bool restore_fits(const struct scheduler *s,
                  const struct sched_home *h,
                  const struct mu_offer *o);
/* Like home_match_offer(), for a home that needs room. */
void restore_match_offer(struct scheduler *s,
                         const struct sched_home *h,
                         const struct match_request *in,
                         struct home_match *out);
/* The attempt to make h has failed, so h needs room again. */
void restore_again(struct scheduler *s, struct sched_home *h);
/* Notice attempts that have failed. Returns true if the offer was accepted, to release
 * what such an attempt has reserved. */
bool restore_check_offer(struct scheduler *s, const struct mu_offer *o);
/* A task runs in h, which may be NULL. */
void restore_end(struct scheduler *s, struct sched_home *h);
/* A home of the app that is being restored and waits for a task. NULL: there is none. */
const struct sched_home *restore_awaited(const struct scheduler *s, const char *app_id);
/* Say what h waits for. `refusal` is why the last offer did not fit, or "". */
void restore_put_waiting(const struct sched_home *h,
                         const char *refusal,
                         struct mu_buf *out);

#endif
