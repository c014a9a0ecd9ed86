/* Follows the election of the masters for a process that is not a master, such as an
 * agent. The detector never becomes a candidate. It only learns which master leads.
 *
 * The detector logs a warning with the election's address if no master leads for 30 s. It
 * also warns if it finds no leader after its start, for example because the ZooKeeper
 * path is wrong. It repeats the warning every hour. Use this module only on the event
 * loop's thread. */
#ifndef MU_ELECTION_DRIVER_LEADER_DETECTOR_H
#define MU_ELECTION_DRIVER_LEADER_DETECTOR_H

#include <muster/host.h>
#include <muster/kind/election.h>

struct leader_detector;

struct leader_detector_config {
    const struct mu_host *host;
    const struct mu_election_ops *ops;
    void *instance;
    /* The masters' flag for `where`. Both may be NULL. */
    const char *flag;
    const char *where; /* the URL of the election, borrowed; its secrets are not logged */
    /* Called for each new leader. `leader` is never NULL. */
    void (*found)(void *arg, const struct mu_member *leader);
    void *arg;
};

/* Call this before the election plugin starts. */
struct leader_detector *leader_detector_create(const struct leader_detector_config *cfg);
/* Call this after the plugin has started. */
MU_NODISCARD int leader_detector_start(struct leader_detector *d, struct mu_error *err);
/* After this call, `found` is not called any more. d may be NULL. */
void leader_detector_stop(struct leader_detector *d);
/* Call this after the plugin has stopped. d may be NULL. */
void leader_detector_destroy(struct leader_detector *d);

#endif
