/* A call is one request of a session, and later its answer. This module hands a call to
 * libzookeeper_mt. The library's completion thread copies the answer into the call, and
 * calls on_complete(). Until then, the loop must not read the answer or destroy the
 * call. All functions run on the loop thread. */
#ifndef ZK_CALLS_H
#define ZK_CALLS_H

#include "session.h"

enum zkc_kind {
    ZKC_CREATE,
    ZKC_DELETE,
    ZKC_GET,
    ZKC_EXISTS,
    ZKC_CHILDREN,
    ZKC_GET_ACL,
    ZKC_MAKE_PRIVATE,
    ZKC_SYNC,
    ZKC_MULTI,
    ZKC_RECONFIG,
    /* Asks whether the root exists, only to get an answer. */
    ZKC_PING,
};

/* Who has rights on a new node. */
enum zkc_rights { ZKC_OPEN, ZKC_READABLE, ZKC_PRIVATE };

struct zkc_op {
    int kind; /* enum zks_op_kind; only in ZKC_MULTI */
    char *path, *data;
    size_t len;
    int version;
    enum zkc_rights rights;
};

struct zkc {
    enum zkc_kind kind;
    struct zkc_op *ops; /* one, except in ZKC_MULTI and ZKC_PING */
    size_t count;
    int flags;              /* ZKC_CREATE */
    int64_t config_version; /* ZKC_RECONFIG */
    bool is_watching;
    zks_answer_cb cb; /* NULL: nobody waits for the answer */
    void *arg;
    struct zkc *next; /* in the owner's list */

    /* Called on the completion thread when the answer is complete. */
    void (*on_complete)(struct zkc *c);
    void *sender;
    struct zks_answer answer; /* its data may be NULL */
    struct zkc_results *results;
};

/* A list of calls, oldest first. A zeroed struct is an empty list. */
struct zkc_list {
    struct zkc *first, *last;
};

/* The paths and the data are copied. */
struct zkc *zkc_create(enum zkc_kind kind,
                       const struct zks_op *ops,
                       size_t count,
                       zks_answer_cb cb,
                       void *arg);
void zkc_destroy(struct zkc *c);
bool zkc_has_valid_paths(const struct zkc *c);
/* If the result is not ZOK, no answer follows. Only link.c may call this function,
 * because the library must be in a safe state. */
int zkc_send(struct zkc *c, zhandle_t *zh);

void zkc_append(struct zkc_list *list, struct zkc *c);
struct zkc *zkc_take_first(struct zkc_list *list); /* NULL: the list is empty */
void zkc_remove(struct zkc_list *list, const struct zkc *c);
/* Take a call that the library has never seen, answer it with rc, and destroy it. */
void zkc_refuse_first(struct zkc_list *list, int rc);

#endif
