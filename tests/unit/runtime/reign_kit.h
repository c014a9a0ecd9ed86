/* A whole master in a test. roles.c, its drivers, the API plugins and the in_memory
 * registry are real and run on a real loop. The election plugin is a fake that the test
 * controls.
 *
 *     struct kit *k = kit_open();
 *     kit_elect(k);
 *     kit_wait_for_status(k, k->app_port, "/v2/apps", 200);
 *     ...
 *     kit_close(k);
 *
 * kit_close() stops the roles as process.c does. It fails the test if a handle or a file
 * descriptor is left open. */
#ifndef TESTS_UNIT_RUNTIME_REIGN_KIT_H
#define TESTS_UNIT_RUNTIME_REIGN_KIT_H

#include <muster/buf.h>
#include <muster/kind/election.h>

#include "lib/test_host.h"
#include "process/plugin_life.h"
#include "process/startup.h"

struct kit {
    struct test_host *th;
    struct runtime rt;
    struct startup s; /* flag tables and options */
    uint16_t port, app_port;
    bool is_stopped;
    int exit_code; /* of request_stop(); -1: not called */
    char reason[256];

    /* The master's calls to the fake election, and the answers that the election
     * gives. */
    const struct mu_election_events *events;
    void *events_arg;
    /* The master's own candidacy. id is NULL while the master is not a candidate. The
     * strings are borrowed. */
    struct mu_member self;
    int contends, withdraws, deposes;
    char deposed[64], proof[256]; /* of the last depose() call */
    int depose_status;
    /* If true, the election answers a withdrawal only when the test calls
     * kit_withdrawn(). */
    bool holds_withdrawals;
    mu_cb withdrawn_cb;
    void *withdrawn_arg;
    uint64_t epoch;
    uint64_t lease_end_ms; /* MU_NEVER_MS by default */
    /* If not 0: lease_ms() returns lease_end_ms this many times, and 0 after that. */
    int ends_lease_after;

    const struct mu_core *core; /* passed to the fake API plugin `probe` */
    /* With holds_withdrawals, the API plugin `probe` stops only when the test calls
     * kit_probe_stopped(). */
    bool probe_stops; /* probe's stop() was called */
    /* The value of `withdraws` when the stop() of `probe` was called. */
    int withdraws_then;
    mu_cb probe_cb;
    void *probe_arg;

    int status; /* of the last kit_ask(), like body and location */
    struct mu_buf body;
    char location[256];
};

struct kit *kit_open(void);
struct kit *kit_open_without_frameworks(void);
void kit_close(struct kit *k);
/* kit_close() calls these two functions. A test may call them directly, to inspect the
 * master while it stops. */
void kit_stop(struct kit *k);
bool kit_run_until(struct kit *k, const bool *flag);

/* Elect this master with the next epoch, and announce it as the leader. */
void kit_elect(struct kit *k);
/* End the leadership. No leader is known after that. */
void kit_lose(struct kit *k, const char *why);
/* Announce another master as the leader. */
void kit_name(struct kit *k, const char *id, uint16_t port);
void kit_withdrawn(struct kit *k);
void kit_probe_stopped(struct kit *k);

/* Send an HTTP request and run the loop until the answer arrives. Returns the status. */
int kit_ask(
    struct kit *k, const char *method, uint16_t port, const char *path, const char *body);
/* Like kit_ask(), for a GET with one more header. The header may be NULL. */
int kit_get_with(struct kit *k,
                 uint16_t port,
                 const char *path,
                 const struct mu_http_header *header);
/* Repeat a GET until it is answered with that status. */
void kit_wait_for_status(struct kit *k, uint16_t port, const char *path, int status);
double kit_metric(struct kit *k, const char *name); /* -1 if it does not exist */

#endif
