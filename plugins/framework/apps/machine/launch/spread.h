/* Spreads the instances of an app over the hosts.
 *
 * An app passes over an offer if all instances that it still wants are needed to bring
 * emptier hosts up to the offer's host. Only instances that will stay count, and only
 * hosts that can take one. So constraints and room come first. Of two hosts with equally
 * many instances, the one with a nearly full disk is the fuller one for new volumes.
 * After that, the one whose measured memory is scarcer is the fuller one.
 *
 * An emptier host may have no offer in the round, for example while the registry stores
 * another launch there. Then the app waits for it, at most SPREAD_WAIT_MS. Afterwards it
 * compares only the offers of each round, as it always does with a remote master. In a
 * large cluster, a sample stands for the hosts without an offer. Nothing is stored. */
#ifndef MU_APPS_MACHINE_LAUNCH_SPREAD_H
#define MU_APPS_MACHINE_LAUNCH_SPREAD_H

#include "launch/matcher.h"
#include "machine/hosts/room.h"

struct launch_entry;
struct need;
struct sched_app;

/* An instance that has room starts within a second (tests/sim/waiting.c). */
#define SPREAD_WAIT_MS 700u

/* Both structs live for one round of offers, and begin zeroed. */
struct spread_round {
    struct mu_agent_id
        *sample; /* hosts without an offer in the round; NULL: not taken yet */
    size_t sample_count;
};
struct spread_need {
    /* What is known about the room of each offer's host, and of each host of the sample.
     */
    uint8_t *of_offer, of_sample[ROOM_HOSTS_MAX];
    bool has_passed; /* an app of the need has passed over an offer */
};

/* Should the app leave this offer of the round for a better one? */
bool spread_passes_over(struct scheduler *s,
                        struct spread_round *round,
                        struct spread_need *need,
                        struct sched_app *a,
                        size_t offer,
                        const struct match_request *in);
/* The app has got an instance or a home with this offer. */
void spread_on_placed(struct scheduler *s,
                      struct spread_need *need,
                      struct sched_app *a,
                      size_t offer);
/* The offer does not suit the need. Returns true if the round needs another pass, because
 * an offer that was passed over may be the best one now. */
bool spread_on_refused(struct scheduler *s, struct spread_need *need, size_t offer);
/* The round is over. Let the apps of n wait that have passed over an offer until the end.
 */
void spread_end_need(struct scheduler *s, struct spread_need *need, const struct need *n);
void spread_end_round(struct spread_round *round);
/* The wait for a prepared agent (deployments/ahead.h) counts towards the same limit. */
void spread_begin_wait(const struct scheduler *s, struct launch_entry *e);
bool spread_is_waiting(const struct sched_app *a, uint64_t now_ms);

#endif
