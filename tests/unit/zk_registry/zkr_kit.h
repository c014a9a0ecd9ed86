/* Several writers that use one store of the registry `zk` on a fake ZooKeeper. The kit
 * keeps a model: which batches have been carried out, in which order, and the map that
 * results. At every write and every answer it checks:
 *
 *     - Each batch is carried out whole, once, and in the order of the commits, and only
 *       for the writer that took the store last. A takeover never lowers the epoch.
 *     - Each commit is answered once and in order. Status 0 means that the batch has been
 *       carried out, and MU_E_FENCED means that it never will be (see kit_finish()).
 *     - A successful recovery returns exactly the map of the moment when it took the
 *       store. */
#ifndef TESTS_UNIT_ZKR_KIT_H
#define TESTS_UNIT_ZKR_KIT_H

#include <muster/buf.h>

#include "registry/zk/store.h"
#include "unit/zk_registry/zk_world.h"

#define KIT_WRITERS 3
#define KIT_PENDING 12345 /* no status: not answered yet */
#define KIT_ROOT "/mesos/registry/master"

struct kit_batch {
    struct zkr_kit *kit;
    size_t number, writer;
    uint64_t takeover_id; /* the writer's takeover id at the commit */
    struct mu_registry_op *ops;
    size_t count;
    int status;
    char *text;
    bool is_done; /* it has been carried out */
};

struct kit_writer {
    struct zkr_kit *kit;
    void *instance;
    struct mu_registry_store *store;
    struct zks *session;
    /* The writer's batches with lower numbers are answered. */
    size_t next;
    /* How often the store has reported a fence since the last kit_recover(). */
    size_t fenced;
    uint64_t epoch; /* of the last kit_recover() */
    int recovered;  /* status of the recovery, or KIT_PENDING */
    char *text;
    struct mu_buf entries;
};

struct zkr_kit {
    struct zk_world world;
    struct mu_flags *flags;
    struct kit_writer writers[KIT_WRITERS];
    size_t writer_count;
    struct kit_batch **batches;
    size_t count;
    struct mu_omap model; /* key -> text of its value */
    /* For each takeover id, the map at the moment of that takeover. Both are stored as
     * text. */
    struct mu_omap taken;
    struct zkr_fence fence; /* of the writer that took the store last */
    /* A batch that exceeds one request is being written in several (a series). */
    bool has_series;
    size_t series; /* number of series so far */
    /* The number in the node "last". Every write of a batch adds one. */
    uint64_t last;
    uint64_t epoch; /* the highest epoch so far */
};

/* Create and start the writers' plugins and open their stores. No session is connected
 * yet. */
void kit_open(struct zkr_kit *k, uint64_t seed, size_t writers);
/* End all faults, recover once more, and compare the map and the answers with the
 * model. */
void kit_finish(struct zkr_kit *k);
void kit_close(struct zkr_kit *k);

/* Start a recovery with this epoch, or, if `epoch` is 0, with a new epoch that is higher
 * than all earlier epochs. */
void kit_recover(struct zkr_kit *k, size_t writer, uint64_t epoch);
/* Commit a batch. Its first operation creates the entry "n/<number>", by which the kit
 * recognizes the batch, and `ops` follow. Returns NULL if the plugin refuses the batch at
 * once. In that case, err contains the reason. */
struct kit_batch *kit_commit(struct zkr_kit *k,
                             size_t writer,
                             const struct mu_registry_op *ops,
                             size_t count,
                             struct mu_error *err);
struct kit_batch *kit_put(struct zkr_kit *k, size_t writer, const char *key, size_t len);
void kit_settle(struct zkr_kit *k); /* for one minute of virtual time */
size_t kit_unanswered(const struct zkr_kit *k);
/* The number of nodes below "chunks" that entries refer to, and the number of all nodes
 * below "chunks". */
void kit_count_chunks(const struct zkr_kit *k, size_t *out_named, size_t *out_all);

#endif
