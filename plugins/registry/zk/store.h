/* The data of one store of the registry `zk`, and its requests to ZooKeeper. writer.c
 * writes batches, and recovery.c reads the store when a master becomes the leader.
 * layout.h describes the nodes. All functions run on the loop thread.
 *
 * The phases: IDLE (before recover) -> RECOVERING -> OPEN <-> UNSURE -> FENCED or BROKEN.
 * recover() may be called in every phase.
 *
 * OPEN: the store sends each batch at once, without waiting for the answers to earlier
 * batches. Each batch checks that the node `fence` has the same version as when this
 * writer took the store. Each batch also sets the node `last`, and expects the version
 * that the previous batch leaves there. `last` alone could not stop an old writer.
 * Suppose that the new writer changes `last` once. The old writer's first batch would
 * fail, but its second batch would find exactly the version that it expects.
 *
 * UNSURE: a batch has failed or its answer was lost. In that case all later batches that
 * were already sent fail, too. The store waits until all answers have arrived, and reads
 * `last` and then `fence`.
 * - If `fence` names another writer, the store becomes FENCED.
 * - Otherwise the number in `last` tells which batches were applied. The store sends
 *   the others again.
 * - If an earlier copy of a batch arrives late, the new copy fails because of its
 *   version, and the store reads the nodes again. So no batch is applied twice.
 * - If the number is lower than that of an acknowledged batch, this server is behind.
 *   The store asks again.
 *
 * BROKEN: ZooKeeper refuses a batch for another reason, such as missing rights, or
 * because another client has changed our nodes. What the writer remembers of the store
 * may be wrong, so only recover() helps.
 *
 * A series (series.h) changes the fence when it begins and when it ends. After each of
 * these two batches, the store sends nothing until the answer arrives. Only the answer
 * confirms the new version of the fence. A version that the store merely expects could
 * belong to another writer. */
#ifndef ZKR_STORE_H
#define ZKR_STORE_H

#include "series.h"

#define ZKR_RETRY_MS 500u
#define ZKR_PATH_MAX 4096u

enum zkr_phase {
    ZKR_IDLE,
    ZKR_RECOVERING,
    ZKR_OPEN,
    ZKR_UNSURE,
    ZKR_FENCED,
    ZKR_BROKEN,
    ZKR_PHASE_COUNT
};

struct zkr; /* the instance: stores.c */

struct zkr_batch;
struct zkr_privacy;
struct zkr_reading;
struct zkr_recovery;

/* A request to ZooKeeper. It is freed when the answer arrives, even if the store is
 * closed by then. The answer is ignored if the store is closed or a new round has
 * begun. */
struct zkr_question {
    struct zkr_question *next, **at;
    struct mu_registry_store *store; /* NULL: it was closed */
    uint64_t round;
    /* An argument for `answered`. It is valid only in this round. */
    void *subject;
    void (*answered)(struct mu_registry_store *s,
                     void *subject,
                     const struct zks_answer *a);
};

struct mu_registry_store {
    struct mu_registry_store *next; /* in the list of the instance */
    struct zkr *instance;
    const struct mu_host *host;
    struct zks *session;
    struct zkr_privacy *privacy; /* NULL: --zk has no credentials */
    char *name, *root;
    const struct mu_registry_events *events;
    void *arg;
    enum zkr_phase phase;
    /* The content of the node `fence` while this store writes. */
    uint64_t epoch, takeover_id;
    /* The higher epoch that has made the latest recovery fail. 0: none. */
    uint64_t rival_epoch;
    int32_t fence; /* the version of the node `fence` */
    /* A batch that changes the fence was sent and not answered yet. */
    bool is_fence_moving;
    /* The number of the last batch that commit has accepted. */
    uint64_t number;
    /* The number of the last batch that is known to be applied. */
    uint64_t done;
    /* The version of the node `last` that the next batch expects. */
    int32_t version;
    struct zkr_entries entries;
    struct zkr_batch *batches, **batches_end;
    struct zkr_batch *unsent; /* the first of them that waits to be sent */
    size_t batch_count, sent, bytes;
    /* Why the store is or will be BROKEN. NULL: no such error has occurred. */
    char *broken;
    bool resolving; /* UNSURE: last and fence are being read */
    /* The result of these reads: the number in `last`, and the versions of both nodes. */
    uint64_t read_number;
    int32_t read_version, read_fence;
    /* How many times in a row the server was behind. */
    unsigned behind;
    /* The number of the batch that was first in the queue when the store last returned
     * from UNSURE to OPEN. */
    uint64_t stuck;
    /* How many times in a row the batch `stuck` had to be sent again. */
    unsigned tries;
    /* Answers to the requests of an earlier round are ignored. */
    uint64_t round;
    struct zkr_question *questions;
    struct zkr_recovery *recovery;
    struct zkr_reading *reading; /* a part of the recovery */
    struct mu_timer *retry, *turn, *refusal;
    void (*resume)(struct mu_registry_store *s); /* when `retry` fires */
    /* The arguments of a recover or close that waits for the next iteration of the event
     * loop. */
    mu_registry_entry_cb wanted_entry;
    mu_registry_done_cb wanted_cb;
    void *wanted_arg;
    uint64_t wanted_epoch;
    bool is_closing;
    mu_cb closed_cb; /* may be NULL */
    void *closed_arg;
};

struct mu_registry_store *zkr_store_create(struct zkr *instance,
                                           const struct mu_host *host,
                                           struct zks *session,
                                           const char *root,
                                           const char *name);
/* Free the store. Its batches and its recovery must have ended. */
void zkr_store_destroy(struct mu_registry_store *s);
/* Free entries for the rest of the slice. Return true if none is left. */
bool zkr_store_forget(struct mu_registry_store *s);
/* Aborts if the table in store.c does not allow this transition. */
void zkr_store_enter(struct mu_registry_store *s, enum zkr_phase next);
/* Write the path of a node of the store to out, such as that of "/fence". */
void zkr_store_path(const struct mu_registry_store *s,
                    const char *below,
                    char out[ZKR_PATH_MAX]);

/* Ignore the answers to all earlier requests. */
void zkr_store_new_round(struct mu_registry_store *s);
/* Create a request. Pass the result as arg, and zkr_on_answer as the callback, to a
 * function of the session. answered may be NULL. */
struct zkr_question *zkr_ask(struct mu_registry_store *s,
                             void (*answered)(struct mu_registry_store *s,
                                              void *subject,
                                              const struct zks_answer *a),
                             void *subject);
void zkr_on_answer(void *question, const struct zks_answer *a);
/* Read the data of a node of the store. */
void zkr_get(struct mu_registry_store *s,
             const char *below,
             void (*answered)(struct mu_registry_store *s,
                              void *subject,
                              const struct zks_answer *a));
/* Return true if the answer was lost with the session or the connection. */
bool zkr_is_lost(int rc);
/* Call resume(s) after the delay. This cancels a retry that was scheduled earlier. */
void zkr_retry_later(struct mu_registry_store *s,
                     uint64_t delay_ms,
                     void (*resume)(struct mu_registry_store *s));

#endif
