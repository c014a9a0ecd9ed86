/* Matches offers for resident apps, which are apps with persistent volumes. Each instance
 * needs a home, as homes/homes.h explains. */
#ifndef MU_APPS_MACHINE_LAUNCH_RESIDENTS_H
#define MU_APPS_MACHINE_LAUNCH_RESIDENTS_H

#include "launch/matcher.h"
#include "machine/launch/offers.h"

struct sched_app;
struct sched_home;

enum resident_answer {
    RESIDENT_REFUSED,
    /* The offer contains *out_home, so an instance can start there. */
    RESIDENT_READY,
    /* A home will be made or enlarged with this offer. An instance starts there when the
     * master offers that home. */
    RESIDENT_MAKING,
    /* The instance needs a new home. The caller may try resident_make_new(). */
    RESIDENT_HOMELESS
};

/* Can the offer be used for the app's next instance? The caller releases out. */
enum resident_answer resident_match(struct scheduler *s,
                                    struct sched_app *a,
                                    struct sched_offer *o,
                                    const struct match_request *in,
                                    struct match_result *out,
                                    struct sched_home **out_home);
enum resident_answer resident_make_new(struct scheduler *s,
                                       const struct sched_app *a,
                                       struct sched_offer *o,
                                       const struct match_request *in,
                                       struct match_result *out);
/* Make the homes of switches (homes/restore.h), before other apps can take their room. */
void resident_serve_switched(struct scheduler *s, struct sched_offer *o);

#endif
