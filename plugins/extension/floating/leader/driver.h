/* The extension on the leader: stores the plan, sends it to each gateway once a second,
 * and keeps their answers. Without addresses and drains, an agent is asked once. Loop
 * thread only.
 */
#ifndef FLO_LEADER_DRIVER_H
#define FLO_LEADER_DRIVER_H

#include <muster/kind/api.h>

#include "kit/records.h"
#include "leader/rules.h"

/* A verdict, and when it began. */
struct flo_finding {
    struct flo_ip ip;
    enum flo_verdict verdict;
    uint64_t since_ms;
};

struct flo_leader {
    /* The owner sets these. */
    const struct mu_host *host;
    const struct mu_core *core;

    struct plug_records records;
    struct flo_plan plan;
    uint64_t version; /* of the plan */
    struct mu_map hosts;
    struct flo_finding findings[FLO_ADDRESSES_MAX]; /* as the plan was at the last tick */

    struct flo_trial trial;
    uint64_t trial_until_ms;
    mu_cb tried_cb;
    void *tried_arg;

    struct mu_timer *timer;
    struct mu_reader *reader;
};

int flo_leader_start(struct flo_leader *l, struct mu_error *err);
void flo_leader_stop(struct flo_leader *l);
/* The caller has changed the plan. x gets its answer when that is stored. */
void flo_leader_save(struct flo_leader *l, struct mu_http_exchange *x);
/* Ask all gateways about an address. No other trial runs. cb runs once, when they have
 * answered, the time is over, or the records are lost. */
void flo_leader_try(
    struct flo_leader *l, const struct flo_ip *ip, bool is_provided, mu_cb cb, void *arg);

#endif
