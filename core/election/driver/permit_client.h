/* Runs on a standby. It asks the leading master for permits, and deposes the leader when
 * the leader has been silent for too long (election/machine/permits.h). A permit is the
 * leader's permission to depose it after a given time of silence
 * (election/machine/permits.h). permit_server.h has the other end. leader_watch.h notices
 * sooner that a process has ended, but only if its host still runs. Use this module only
 * on the event loop's thread. */
#ifndef MU_ELECTION_DRIVER_PERMIT_CLIENT_H
#define MU_ELECTION_DRIVER_PERMIT_CLIENT_H

#include <muster/host.h>
#include <muster/kind/election.h>

struct permit_client;

struct permit_client_config {
    const struct mu_host *host;
    const char *self_id; /* borrowed */
    /* Like depose_marked() of the election plugin. NULL if the plugin does not support
     * marks (election/machine/permits.h). In that case the client asks for no permits. */
    int (*depose)(void *arg,
                  const struct mu_member *member,
                  uint64_t mark,
                  const char *proof,
                  struct mu_error *err);
    void *arg;
};

struct permit_client *permit_client_create(const struct permit_client_config *cfg);
/* Ask `leader` for permits from now on, or stop asking if it is NULL. `leader` is
 * copied. */
void permit_client_set(struct permit_client *c, const struct mu_member *leader);
/* cb runs from the loop. */
void permit_client_stop(struct permit_client *c, mu_cb cb, void *arg);
/* Call this after the stop. Accepts NULL. */
void permit_client_destroy(struct permit_client *c);

#endif
