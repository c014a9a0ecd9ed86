/* Checks that the servers of --zk form one ensemble. If they do not, each part elects a
 * leader of its own.
 *
 * The check asks each server in turn, in a short session of its own, for this master's
 * znode. It writes no znode, and needs neither four-letter commands nor the servers'
 * configuration. A server that does not answer is not judged. Loop thread only. */
#ifndef ZKE_ENSEMBLE_H
#define ZKE_ENSEMBLE_H

#include "machine.h"
#include "zk/session.h"

struct zke_ensemble;

/* Begin to check, now and then. url, the election's session and its machine are borrowed.
 * Returns NULL if the URL has only one server. */
struct zke_ensemble *zke_ensemble_open(const struct mu_host *host,
                                       const struct zks_url *url,
                                       struct zks *election,
                                       const struct zke_machine *machine);
/* A sentence that names the servers. NULL: no fault is known. */
const char *zke_ensemble_problem(const struct zke_ensemble *c);
/* Call this just before the election's session is closed. closed_cb is called when the
 * memory is released. */
void zke_ensemble_close(struct zke_ensemble *c, mu_cb closed_cb, void *arg);

#endif
