/* A candidate in an election: it stands for election, leads as long as its lease holds,
 * and stands again when it has lost the leadership. Masters elect their leader with it,
 * and so do processes that run only the app scheduler.
 *
 * A leadership begins with `elected` and ends with `standing_by`, for one of four
 * reasons:
 * - The election reports `lost`.
 * - The lease has expired. If the process was frozen, candidate_check_lease() notices it
 *   before the election does. So the owner calls that function before each request and
 *   after each step.
 * - The owner gives up with candidate_abdicate().
 * - The process stops.
 *
 * When a leadership ends, the election may still regard this process as the leader. In
 * that case the candidate withdraws. Unless the process stops, the candidate then stands
 * for election again. The "owner" is the module that creates the candidate and receives
 * its callbacks. Use this module only on the event loop's thread. */
#ifndef MU_ELECTION_DRIVER_CANDIDATE_H
#define MU_ELECTION_DRIVER_CANDIDATE_H

#include <muster/host.h>
#include <muster/kind/election.h>

struct candidate;

struct candidate_config {
    const struct mu_host *host;
    const struct mu_election_ops *ops;
    void *instance;
    const struct mu_member *self; /* copied */
    /* True if the candidates are app schedulers and not masters. This changes only the
     * wording of the log lines. */
    bool is_scheduler;
    /* The HTTP listener at the port of `self`. The other candidates watch this process
     * there. */
    const char *listener;
    /* This process leads. */
    void (*elected)(void *arg, uint64_t epoch);
    /* This process does not lead any more. Stop serving at once. */
    void (*standing_by)(void *arg, const char *why);
    /* The leader has changed. `leader` is NULL if no leader is known. It names this
     * process only while this process leads. */
    void (*leader)(void *arg, const struct mu_member *leader);
    /* This process cannot stand for election. */
    void (*failed)(void *arg, const char *text);
    void *arg;
};

/* Call this before the election plugin starts. */
struct candidate *candidate_create(const struct candidate_config *cfg);
/* Call this after the plugin has started. */
MU_NODISCARD int candidate_start(struct candidate *c, struct mu_error *err);

bool candidate_leads(const struct candidate *c);
/* True if this process certainly leads at this moment. */
bool candidate_may_act(const struct candidate *c);
/* Return the leader, or NULL if no leader is known. */
const struct mu_member *candidate_leader(const struct candidate *c);
bool candidate_is_stopping(const struct candidate *c);
/* End the leadership if its lease is over. Never call this inside a step of a machine. */
void candidate_check_lease(struct candidate *c);
/* End the leadership and withdraw, so that another process can lead at once. Then stand
 * for election again. `level` (enum mu_log_level) is the level of the log line that
 * reports this. */
void candidate_abdicate(struct candidate *c, int level, const char *why);
/* Abdicate on request. Does nothing unless this process leads. */
void candidate_give_up(struct candidate *c);

/* Stop serving and withdraw permanently. This begins a stop, so that another process can
 * be elected while this one ends. A second call does nothing. */
void candidate_resign(struct candidate *c);
/* Finish the stop, after candidate_resign(). cb runs from the loop when the election has
 * removed this process, or has taken too long. */
void candidate_stop(struct candidate *c, mu_cb cb, void *arg);
void candidate_destroy(struct candidate *c);

void candidate_metrics(const struct candidate *c, mu_metric_cb cb, void *arg);

#endif
