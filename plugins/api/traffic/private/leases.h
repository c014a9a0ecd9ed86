/* Gives this host's tasks their addresses, and connects their links. The interface
 * "network" of <muster/network.h> ends here.
 *
 * The leases are on disk, and outlive the agent. Loop thread only. No callback runs
 * inside a call of this module. */
#ifndef PRV_LEASES_H
#define PRV_LEASES_H

#include <muster/kind/api.h>
#include <muster/network.h>

#include "private/filter.h"

struct prv_leases;

struct prv_leases_events {
    /* The host needs this many blocks in all. It is 1 when the first task asks. */
    void (*wants_blocks)(void *arg, size_t count);
};

/* Make it in the plugin's `create`, because containerizers may call before its start. */
struct prv_leases *prv_leases_create(const struct mu_host *host);
/* The instance of these calls is the struct prv_leases. */
extern const struct mu_network_calls prv_leases_calls;
/* Read the leases in `dir`, and pass them to the filter. Blocks. */
void prv_leases_start(struct prv_leases *l,
                      const struct mu_core *core,
                      const char *dir,
                      struct prv_filter *filter,
                      const struct prv_leases_events *events,
                      void *arg);
/* `place` is copied. Its addresses are the host's, and their routes are set. NULL: the
 * host has given its blocks up. */
void prv_leases_set_place(struct prv_leases *l, const struct prv_place *place);
/* New leases wait for this phrase. NULL: they need not wait. May precede the start. */
void prv_leases_set_obstacle(struct prv_leases *l, const char *text);
/* Another host runs, but its table may be older than this wall-clock time. Its rules and
 * its proxy would take an address that has become free since then for its former task. So
 * only the same member gets such an address. 0: all hosts follow the leader. */
void prv_leases_hold_back(struct prv_leases *l, int64_t since_ms);
/* Count the leases in the block that begins here, or with 0 in all blocks. */
size_t prv_leases_count(const struct prv_leases *l, uint32_t block);
/* No event and no callback follows. Links and leases stay. */
void prv_leases_stop(struct prv_leases *l, mu_cb stopped_cb, void *arg);
void prv_leases_destroy(struct prv_leases *l);

#endif
