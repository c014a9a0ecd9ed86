/* The nodes of a fake ZooKeeper, with their whole history. A server that lags behind
 * answers with the state at an earlier change. */
#ifndef TESTS_UNIT_ZK_TREE_H
#define TESTS_UNIT_ZK_TREE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/omap.h"
#include "zk/session.h"

/* One operation of a request. */
struct world_op {
    int kind; /* enum zks_op_kind */
    char *path, *data;
    size_t len;
    int version;
};

/* The state of a node, from one change until its next state. */
struct tree_state {
    uint64_t number; /* of the change */
    bool exists;
    char *data; /* NUL-terminated */
    size_t len;
    struct zks_stat stat;
};

struct zk_tree {
    struct mu_omap nodes; /* path -> its states */
    uint64_t head;        /* number of the last change */
};

/* The node's state at that change. NULL if the node did not exist. */
const struct tree_state *
tree_state(const struct zk_tree *t, const char *path, uint64_t number);
/* Do all operations or none. `head` grows even if the write fails. */
int tree_write(struct zk_tree *t, const struct world_op *ops, size_t count);
/* Has the node changed after change `from`, and not later than change `to`? */
bool tree_has_changed(const struct zk_tree *t,
                      const char *path,
                      uint64_t from,
                      uint64_t to);
/* Is child a direct child of path? */
bool tree_is_below(const char *path, const char *child);
/* Append the names of the children to *out, which must be NULL at first. Returns their
 * number. The caller frees the names and the list. */
size_t
tree_children(const struct zk_tree *t, const char *path, uint64_t number, char ***out);
/* Write to a node as another client would do it: create or replace it, or delete it if
 * data is NULL. */
void tree_put(struct zk_tree *t, const char *path, const char *data);
void tree_release(struct zk_tree *t);

#endif
