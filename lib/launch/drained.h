/* Names the drained host that a waiting task may need. No offer shows a drain, so this
 * module reads the master's view of the agents when a user asks. */
#ifndef MU_LAUNCH_DRAINED_H
#define MU_LAUNCH_DRAINED_H

#include <muster/buf.h>
#include <muster/kind/api.h>

/* One query may explain thousands of definitions, so it reads the whole view once. */
struct drained_cache;
struct drained_cache *drained_cache_create(void);
void drained_cache_destroy(struct drained_cache *h);

struct drained_question {
    const char *agent_id; /* the only host for the task; NULL: any host may take it */
    uint64_t now_ms;      /* monotonic; the cache holds while it stays the same */
    /* NULL: the master is in another process, so no drain is known. */
    int (*query_master)(
        void *arg, uint32_t type, const char *key, mu_row_cb cb, void *cb_arg);
    void *query_arg;
};

/* If such a host is drained, append `before` and PLUG_DRAINED_FORMAT, and return true. */
bool drained_explain(struct drained_cache *h,
                     const struct drained_question *ask,
                     const char *before,
                     struct mu_buf *out);

#endif
