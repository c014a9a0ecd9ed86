/* Tries the path through the tunnel to each peer, with a small and a full ICMP echo.
 *
 * A round begins every few seconds, or for the leader's probe. It repeats unanswered
 * packets, and searches for the largest size that passes. The leader learns of a bad path
 * after three such rounds, and of a good one at once.
 *
 * A probe also sends a small echo to the peers' tasks. It passes the same rules and links
 * there as the packets of other tasks.
 *
 * Beside the rounds, each peer gets a small echo twice a second: a beat. A peer that
 * misses several in a row is mute. The beats also measure the packet loss. Loop thread
 * only. */
#ifndef PRV_PATHS_H
#define PRV_PATHS_H

#include <muster/host.h>

#include "private/tunnel.h"
#include "services/codec.h"

struct prv_paths;

struct prv_paths_events {
    void (*send)(void *arg, const struct svc_line *line);
    /* A peer does not answer. Call prv_paths_take_sessions() soon. */
    void (*wants_sessions)(void *arg);
    /* Called at each beat of a bad path, and once when it is good or gone. A poor path
     * loses many packets, or the large ones. */
    void (*quality)(void *arg, const char *agent_id, bool is_mute, bool is_poor);
};

struct prv_paths *prv_paths_create(const struct mu_host *host,
                                   const struct prv_paths_events *events,
                                   void *arg);
void prv_paths_follow(struct prv_paths *p, const struct prv_plan *plan, uint32_t mtu);
/* `id` is that of a peer's node. */
bool prv_paths_has(const struct prv_paths *p, const char *id);
bool prv_paths_is_silent(const struct prv_paths *p, const char *id);
void prv_paths_take_sessions(struct prv_paths *p,
                             const struct prv_plan *plan,
                             const struct prv_session *sessions);
/* Send a line with this number for each peer, within four seconds. */
void prv_paths_probe(struct prv_paths *p, uint64_t probe, const struct svc_table *table);
/* The task with this address ends, so a probe expects no answer from it. */
void prv_paths_spare(struct prv_paths *p, const char *task_ip);
/* Send all that is known, for a new leader. */
void prv_paths_report_again(struct prv_paths *p);
void prv_paths_close(struct prv_paths *p, mu_cb closed_cb, void *arg);

#endif
