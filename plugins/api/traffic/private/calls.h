/* Watches the connections to other projects' services (services/reach.h).
 *
 * The leader learns which were refused, and which have needed an exemption. When a
 * project closes, this module also ends the open connections that its policy forbids. The
 * owner embeds the struct, and keeps it until the filter is closed. Loop thread. */
#ifndef PRV_CALLS_H
#define PRV_CALLS_H

#include "kit/jobs.h"
#include "local_table.h"
#include "private/filter.h"

/* A worker owns this while it runs. The maps go from a pair of addresses to its struct.
 */
struct prv_calls_round {
    struct trf_range range, service_range;
    bool reads_flows;
    uint64_t counted;
    struct mu_map noted; /* by the rules, at a connection's first packet */
    struct mu_map open;  /* in the kernel's connection tracking */
    struct mu_map forbidden;
};

/* A zeroed struct only remembers what it is asked for. */
struct prv_calls {
    struct trf_table *table;
    struct prv_filter *filter; /* NULL: it has not begun, or is closing */
    struct plug_jobs jobs;
    struct mu_timer *timer; /* NULL during a round */
    bool wants_flows;
    uint64_t probe,
        round_probe; /* the leader's latest, and that of this round; 0: none */
    /* The set of "CALLER SERVICE" that have needed an exemption. Each leader gets all of
     * them, because the last one may have died before it stored them. */
    struct mu_map exempt;
    struct prv_calls_round round;
};

void prv_calls_begin(struct prv_calls *c,
                     struct trf_table *table,
                     struct prv_filter *filter,
                     struct trf_range service_range);
/* Call this for each change of the table, after the filter has got it. */
void prv_calls_service(struct prv_calls *c,
                       const struct svc_service *before,
                       const struct svc_service *after);
/* Report all calls, also the open connections. probe 0: a snapshot has ended. Otherwise
 * it is that of SVC_LINE_ALL_CALLS. */
void prv_calls_report_all(struct prv_calls *c, uint64_t probe);
/* Only after prv_calls_begin(). */
void prv_calls_close(struct prv_calls *c, mu_cb closed_cb, void *arg);
void prv_calls_release(struct prv_calls *c);

#endif
