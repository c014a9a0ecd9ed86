/* Builds the nodes of a file from the events of a reader. It resolves aliases and `<<`,
 * refuses repeated keys, and enforces the limits. An alias counts like a copy of its
 * anchor, so callers may walk the whole tree, also by recursion.
 *
 * The functions return 0, MU_E_INVALID or MU_E_LIMIT. After an error, only
 * cli_tree_destroy() may follow. */
#ifndef MU_CLI_DOCUMENTS_TREE_H
#define MU_CLI_DOCUMENTS_TREE_H

#include "base/arena.h"
#include "cli/documents/node.h"

enum {
    CLI_TREE_DEPTH_MAX = 64,
    CLI_TREE_VALUES_MAX = 500000,
    CLI_TREE_TEXT_MAX_MIB = 16,
};

struct cli_tree;

/* The nodes go into `arena`, and errors into `err`. */
struct cli_tree *cli_tree_create(struct mu_arena *arena, struct mu_error *err);
void cli_tree_destroy(struct cli_tree *t);
/* Add a key or a value, and copy its text. A list or map stays open until
 * cli_tree_close(). `anchor` may be NULL. */
MU_NODISCARD int
cli_tree_add(struct cli_tree *t, struct cli_node node, const char *anchor);
MU_NODISCARD int cli_tree_close(struct cli_tree *t);
MU_NODISCARD int
cli_tree_alias(struct cli_tree *t, const char *anchor, struct cli_place at);
/* Return the values at the top. */
const struct cli_node *cli_tree_documents(struct cli_tree *t, size_t *out_count);

#endif
