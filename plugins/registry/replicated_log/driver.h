/* Drives the state machine of one log (paxos/): it writes the journal, sends and receives
 * messages, keeps the time, and passes events to the machine. log.c owns the driver and
 * gives it the requests of the stores.
 *
 * All functions run on the loop thread. */
#ifndef RLOG_DRIVER_H
#define RLOG_DRIVER_H

#include <muster/host.h>

#include "masters/links.h"
#include "paxos/paxos.h"

/* The callbacks finished(), fenced() and failed() may run while the owner is inside a
 * call to the driver. So these three callbacks must only record what has happened. */
struct rlog_driver_events {
    /* The result of rlog_driver_lead() or rlog_driver_append(). text may be NULL. */
    void (*finished)(void *arg, uint64_t token, int status, const char *text);
    /* Another coordinator leads the log. */
    void (*fenced)(void *arg);
    /* The journal accepts no more entries. */
    void (*failed)(void *arg);
    /* The machine has handled a message, a timer, a finished write or a change of the
     * peers. If may_close is false, the owner must not close the driver inside this
     * call. */
    void (*stepped)(void *arg, bool may_close);
};

struct rlog_write;

struct rlog_driver {
    const struct mu_host *host;
    const char *name; /* of the log; borrowed */
    char *path;
    struct mu_journal *journal;
    struct paxos *machine;
    struct rlog_links *links; /* NULL: the log is not replicated */
    struct mu_timer *deadline;
    uint64_t deadline_ms;
    struct mu_timer *work; /* for the next WORK events */
    bool is_opening, is_closing;
    /* While a rewrite with is_needed runs, later writes wait in `held`, oldest first. */
    bool is_holding;
    struct rlog_write *held, **held_end;
    size_t held_bytes;
    /* The error that stopped the log. 0: it works. */
    int status;
    struct mu_error error; /* the text of status */
    const struct rlog_driver_events *events;
    void *arg;
    mu_cb closed_cb;
};

struct rlog_driver_config {
    const struct mu_host *host;
    const char *name;
    uint32_t quorum;
    bool is_replicated; /* connect with the other masters */
    const struct rlog_driver_events *events;
    void *arg; /* for events and closed_cb */
};

/* Open or create the journal, and replay it. d must be zeroed. If this function fails and
 * d->journal is not NULL, the caller must close the driver. */
MU_NODISCARD int rlog_driver_open(struct rlog_driver *d,
                                  const struct rlog_driver_config *cfg,
                                  struct mu_error *err);
/* Close the links and the journal. */
void rlog_driver_close(struct rlog_driver *d, mu_cb closed_cb);
/* Free the memory. The driver is closed, or was never open. */
void rlog_driver_release(struct rlog_driver *d);

void rlog_driver_lead(struct rlog_driver *d, uint64_t epoch, uint64_t token);
void rlog_driver_resign(struct rlog_driver *d);
void rlog_driver_append(struct rlog_driver *d,
                        const struct mu_buf *batch,
                        uint64_t token);
/* Set the addresses of the masters ("host:port"). If the log is not replicated, the
 * driver ignores them. */
void rlog_driver_set_peers(struct rlog_driver *d,
                           const char *const *addresses,
                           size_t count);

#endif
