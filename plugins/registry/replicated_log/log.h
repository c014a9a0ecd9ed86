/* One log, and the stores that are open on it. driver.c does the I/O.
 *
 * With --quorum=1 a log is open while a store is open on it. A replicated log is open as
 * long as the plugin runs, because a standby master votes, too. If the journal fails, the
 * log is closed when its last store is closed. After that, the log may be opened again.
 *
 * Requests are answered in order. A recovery starts when all earlier requests are
 * answered. But if this replica does not lead, a recovery starts at once, and an older
 * recovery fails with MU_E_FENCED. All functions run on the loop thread. Each callback is
 * called exactly once, and never inside the call that made the request. */
#ifndef RLOG_LOG_H
#define RLOG_LOG_H

#include <muster/host.h>
#include <muster/kind/registry.h>

#include "driver.h"

/* The requests of the stores of one log. They are answered in the order in which they
 * arrived, so a request that has its result may wait for earlier ones. */
enum rlog_request_kind {
    RLOG_REQUEST_RECOVER,
    RLOG_REQUEST_COMMIT,
    RLOG_REQUEST_CLOSE,
};

struct rlog_request {
    struct rlog_request *next;
    enum rlog_request_kind kind;
    struct mu_registry_store *store;
    /* Identifies the request in the driver's answers. */
    uint64_t token;
    bool is_started, is_ready;
    int status;
    char *text; /* NULL: the text of status */
    mu_registry_entry_cb on_entry;
    mu_registry_done_cb done;
    mu_cb closed;
    void *arg;
};

struct rlog_requests {
    struct rlog_request *first, **end;
    struct rlog_request *finished; /* the last that has got its result; may be NULL */
    uint64_t last_token;
};

struct rlog_log {
    struct rlog_log *next; /* the owner's list */
    char *name;
    uint32_t quorum; /* the value of --quorum */
    bool is_replicated;
    struct rlog_driver driver;
    struct mu_registry_store *stores;
    struct mu_registry_store *writer;
    struct rlog_requests requests;
    /* Answers the ready requests in the next iteration of the event loop. */
    struct mu_timer *turn;
    /* The number of consecutive checks that found the writer without a quorum. */
    uint32_t cut_off_rounds;
    bool is_answering;
    /* The callback that was passed when the last store was closed. It may be NULL. */
    mu_cb closed_cb;
    void *closed_arg;
    /* The journal accepts no more entries. This may be called again and again. */
    void (*failed_cb)(struct rlog_log *log);
    void (*gone_cb)(struct rlog_log *log); /* removes the log from the owner's list */
    void *owner;
    void (*end_cb)(void *owner); /* called last, when the log is freed */
};

/* Open or create the journal, and replay it. The caller sets name, quorum, is_replicated,
 * the three callbacks and owner. The rest of log is zeroed. The log takes the ownership
 * of name. If this fails and log->driver.is_closing is true, the log destroys itself and
 * calls gone_cb. If this fails and is_closing is false, the caller destroys the log. */
MU_NODISCARD int
rlog_log_open(struct rlog_log *log, const struct mu_host *host, struct mu_error *err);
void rlog_log_destroy(struct rlog_log *log);
/* Call this every few seconds. `listed` is the number of masters that keep the log,
 * according to ZooKeeper or --log_peers. Suppose that enough masters for a quorum are
 * listed, but four calls in a row find that this master cannot reach a quorum. In that
 * case this function fences the writer (the store that may commit). The other masters may
 * still reach each other, so one of them can take over. */
void rlog_log_check_quorum(struct rlog_log *log, size_t listed);
/* If this master was elected, but another master leads the log under a higher epoch,
 * append that reason and return true. */
bool rlog_log_explain_rival(const struct rlog_log *log, struct mu_buf *out);

/* The methods of the registry. See kind/registry.h. */
struct mu_registry_store *rlog_store_create(struct rlog_log *log,
                                            const struct mu_registry_events *events,
                                            void *arg);
int rlog_store_recover(struct mu_registry_store *s,
                       uint64_t epoch,
                       mu_registry_entry_cb on_entry,
                       mu_registry_done_cb cb,
                       void *arg,
                       struct mu_error *err);
int rlog_store_commit(struct mu_registry_store *s,
                      const struct mu_registry_op *ops,
                      size_t count,
                      mu_registry_done_cb cb,
                      void *arg,
                      struct mu_error *err);
int rlog_store_next(struct mu_registry_store *s,
                    const char *after,
                    struct mu_registry_op *out,
                    struct mu_error *err);
uint64_t rlog_store_rival_epoch(struct mu_registry_store *s, uint32_t *out_state);
/* closed_cb may be NULL. */
void rlog_store_close(struct mu_registry_store *s, mu_cb closed_cb, void *arg);
/* The plugin stops. Close all stores, and then the log. */
void rlog_log_stop(struct rlog_log *log);

#endif
