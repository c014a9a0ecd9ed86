/* Finds out whether a master has left the election because its host is down.
 *
 * A probe is a TCP connection to the master's port. A running kernel accepts or refuses
 * it at once, even if the master is frozen or restarts. Each master is also probed when
 * it joins, because silence proves nothing behind a firewall or at a wrong address.
 * All functions run on the loop thread. */
#ifndef ZKE_PROBES_H
#define ZKE_PROBES_H

#include <muster/host.h>
#include <muster/kind/election.h>

/* The owner sets `host`, and zeroes the rest. */
struct zke_probes {
    const struct mu_host *host;
    struct zke_probed_master *masters;
};

/* Call this with each new list of the election's members. */
void zke_probes_update(struct zke_probes *p,
                       const struct mu_member *const *members,
                       size_t count);
/* See interfaces/host_probes.h. */
bool zke_probes_is_down(const struct zke_probes *p, const char *hostname);
void zke_probes_release(struct zke_probes *p);

#endif
