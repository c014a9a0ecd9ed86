/* Proves that a leaving instance has no direct connection left (direct.h).
 *
 * The host confirms a withdrawal only when the rules have it, and when the kernel's flows
 * to the instance are counted. The counts go to the table, which adds those of HAProxy.
 * The owner embeds the struct, and keeps it until the filter is closed. Loop thread. */
#ifndef PRV_DRAINS_H
#define PRV_DRAINS_H

#include "kit/jobs.h"
#include "local_table.h"
#include "private/filter.h"

/* A zeroed struct ignores all changes. */
struct prv_drains {
    struct trf_table *table;
    struct prv_filter *filter; /* NULL: it has not begun, or is closing */
    struct mu_map services;    /* the set of those that have been direct */
    struct mu_map leavers;     /* an instance's id -> struct direct_leaver */
    struct plug_jobs jobs;
    struct mu_timer *timer;
    uint64_t pause_ms;
    bool is_in_round;
    struct mu_map counts; /* "IP:PORT" -> uint32_t. A worker owns it while it runs */
};

void prv_drains_begin(struct prv_drains *d,
                      struct trf_table *table,
                      struct prv_filter *filter);
/* Call these for each change of the table, after the filter has got it. */
void prv_drains_service(struct prv_drains *d,
                        const struct svc_service *before,
                        const struct svc_service *after);
void prv_drains_instance(struct prv_drains *d,
                         const struct svc_instance *before,
                         const struct svc_instance *after);
/* A snapshot has ended. Its leader knows no count. */
void prv_drains_report_again(struct prv_drains *d);
/* Only after prv_drains_begin(). */
void prv_drains_close(struct prv_drains *d, mu_cb closed_cb, void *arg);
void prv_drains_release(struct prv_drains *d);

#endif
