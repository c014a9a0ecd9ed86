/* A value from a file of YAML or JSON, with its place in the file.
 *
 * Aliases and `<<` are resolved, and no map has a key twice. Scalars stay text, so each
 * caller decides what `010` or `no` means. cli_node_json() decides it for Muster's
 * definitions. An alias shares the children of its anchor, and so has their places. */
#ifndef MU_CLI_DOCUMENTS_NODE_H
#define MU_CLI_DOCUMENTS_NODE_H

#include <stdbool.h>
#include <stddef.h>

#include <jansson.h>

#include "cli/documents/place.h"

enum cli_node_kind {
    CLI_NODE_NULL, /* nothing, or ~ or null without quotes */
    CLI_NODE_SCALAR,
    CLI_NODE_LIST,
    CLI_NODE_MAP,
};

struct cli_node {
    enum cli_node_kind kind;
    struct cli_place place;
    const char *key; /* NULL unless this is a member of a map */
    /* Equal to `place` if there is no key. */
    struct cli_place key_place;
    /* A scalar or null as it was written, without quotes and escapes: "1.10", "~". It is
     * "" for lists and maps. */
    const char *text;
    /* The scalar is text whatever it looks like: it has quotes or !!str, or is a block
     * after | or >. */
    bool is_quoted;
    const char *tag; /* "!reset", "!override" or NULL; see CLI_COMPOSE_TAGS */
    const struct cli_node *children; /* elements or members, in the file's order */
    size_t count;
};

/* Return the member of a map, or NULL. `map` may be NULL, or a node of another kind. */
const struct cli_node *cli_node_get(const struct cli_node *map, const char *key);
/* Follow a path from the masters' errors, "/fetch(0)/uri", or from their warnings,
 * "fetch[0].uri". Keys may contain '/' and '.'. If the path leads to nothing, return the
 * last node on the way, so the result is never NULL. *out_is_exact tells which it is, and
 * may be NULL. */
const struct cli_node *
cli_node_find(const struct cli_node *root, const char *path, bool *out_is_exact);
/* The node as a Muster definition. The caller owns the result. Without quotes, true and
 * false are booleans, and a number in JSON's form is a number. Everything else is text:
 * no, 22:22, 010, 0400. Inside `env`, `labels`, `args` and the like, numbers are text
 * too, so that 1.10 stays as it was written. */
json_t *cli_node_json(const struct cli_node *node);

#endif
