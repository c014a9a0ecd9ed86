/* Names the quota that holds a task back. No offer shows a quota, so this module reads
 * the master's views when a user asks. It costs nothing while offers are matched. */
#ifndef MU_LAUNCH_QUOTA_H
#define MU_LAUNCH_QUOTA_H

#include <muster/app.h>
#include <muster/buf.h>
#include <muster/kind/api.h>

/* One query may explain thousands of definitions, so it reads each view once. */
struct quota_cache;
struct quota_cache *quota_cache_create(void);
void quota_cache_destroy(struct quota_cache *h);

struct quota_question {
    const struct mu_app *app;
    const char *role;    /* that its task would have */
    const char *subject; /* such as "an instance" */
    uint64_t now_ms;     /* monotonic; the cache holds while it stays the same */
    /* NULL: the master is in another process, so no quota is known. */
    int (*query_master)(
        void *arg, uint32_t type, const char *key, mu_row_cb cb, void *cb_arg);
    void *query_arg;
    /* May a task of the role `own` use the offers of another role? NULL: never. */
    bool (*may_use)(const void *arg, const char *own, const char *offered);
    const void *may_use_arg;
};
/* The part of an explanation that is not for everybody. */
struct quota_detail {
    char role[MU_ID_MAX];
    char text[2 * MU_ID_MAX]; /* " (role dev: limit 2, 2 in use)" */
};

/* Append the quota that leaves no room for the task, such as "cpus: a run needs 2, which
 * is more than the quota allows", and fill *out_detail. Returns false if there is no such
 * quota. */
bool quota_explain(struct quota_cache *h,
                   const struct quota_question *ask,
                   struct mu_buf *out,
                   struct quota_detail *out_detail);

#endif
