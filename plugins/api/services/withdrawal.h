/* Decides when the kill of a leaving instance may go: when every host has taken the
 * instance out of its proxy and has no connection to it, or when a limit has passed.
 *
 * The machine is pure. Its inputs only change what it knows. svcw_settle() draws the
 * consequences and calls the owner, so call it after each input, or after each batch.
 * Times are milliseconds of a monotonic clock. Ids and names are copied, and inputs about
 * an unknown host or instance are ignored. For a new leadership, create a new machine.
 *
 * A host reports the connections of a leaving instance BEFORE it says that it has applied
 * the change, and then whenever their number changes. No report means no connections.
 *
 * A host is silent if it lacks a withdrawal and has applied nothing for SVCW_SILENCE_MS,
 * with or without a feed. No kill waits for it until it applies a change again, with
 * one exception: the kill of the last instance of a service that the host knows, while
 * there are newer ones. Such kills wait until the limit of the first of them. */
#ifndef MU_SERVICES_WITHDRAWAL_H
#define MU_SERVICES_WITHDRAWAL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define SVCW_SILENCE_MS 2000
/* An instance gets its first phrase after this time, and later ones at most so often. */
#define SVCW_PHRASE_MS 250
#define SVCW_NEVER UINT64_MAX

enum svcw_reason {
    SVCW_DRAINED = 1, /* all hosts have confirmed, and no connection is left */
    SVCW_LIMIT,       /* the instance's limit has passed */
    SVCW_SILENT_HOST  /* the same as SVCW_DRAINED, except for hosts that are silent */
};

/* The strings are valid during the callback. A callback may call svcw_ended(), and
 * nothing else of the machine. */
struct svcw_outputs {
    /* Let the kill go. The machine has forgotten the instance. `phrase` says what was
     * still missing, for the log. It is NULL for SVCW_DRAINED. */
    void (*let_go)(void *arg,
                   const char *instance,
                   enum svcw_reason why,
                   const char *phrase);
    /* The kill waits for "3 connections on host2 to end" or "host2 to stop sending
     * traffic". */
    void (*waits_for)(void *arg, const char *instance, const char *phrase);
};

struct svcw;
struct svcw *svcw_create(const struct svcw_outputs *outputs, void *arg);
/* Calls no output. */
void svcw_destroy(struct svcw *w);

/* The host routes traffic, and has no feed: not yet, or no more. `host` is the agent's
 * id, and `name` is for phrases. */
void svcw_host_expected(struct svcw *w,
                        const char *host,
                        const char *name,
                        uint64_t now_ms);
/* The host has a new feed. It has applied nothing of it, and reports its connections
 * anew. */
void svcw_host_connected(struct svcw *w,
                         const char *host,
                         const char *name,
                         uint64_t now_ms);
/* The host seems dead. It is silent, and no kill waits for it, until it applies a change.
 */
void svcw_host_dead(struct svcw *w, const char *host, uint64_t now_ms);
/* The host has no feed, and none is expected. */
void svcw_host_gone(struct svcw *w, const char *host);
/* The host has carried out all changes up to this one. A snapshot has the number of the
 * last change that it includes. */
void svcw_applied(struct svcw *w, const char *host, uint64_t change, uint64_t now_ms);
void svcw_connections(struct svcw *w,
                      const char *host,
                      const char *instance,
                      uint32_t count);

/* The change with this number, which is above 0, makes the instance SVC_LEAVING. Returns
 * whether to hold the kill: false if there is no host to wait for, and then no output
 * follows. A second call for a leaving instance changes nothing, and returns true. */
bool svcw_leave(struct svcw *w,
                const char *instance,
                uint64_t change,
                uint64_t limit_ms,
                uint64_t now_ms);
/* The same for an instance that got traffic from the change `since` on. `heir` is the
 * first change with which another instance got traffic that still gets it. 0: there is
 * no such instance, or the hosts have had it from the start. */
struct svcw_succession {
    uint64_t since, heir;
};
bool svcw_hand_over(struct svcw *w,
                    const char *instance,
                    uint64_t change,
                    struct svcw_succession succession,
                    uint64_t limit_ms,
                    uint64_t now_ms);
/* The instance has ended. No output follows for it. */
void svcw_ended(struct svcw *w, const char *instance);

/* The tick. Returns the time at which to call it again, or SVCW_NEVER. Its cost does not
 * depend on the hosts and instances for which nothing is due. */
uint64_t svcw_settle(struct svcw *w, uint64_t now_ms);

bool svcw_is_silent(const struct svcw *w, const char *host);

/* For tests: NULL, or the invariant that is broken. */
const char *svcw_check(const struct svcw *w);

#endif
