/* Reads a file of YAML or JSON into nodes (node.h). All nodes and their texts belong to
 * the struct cli_documents, and never change.
 *
 * A text that begins with { or [ is JSON, unless the file's name ends in .yaml or .yml.
 * YAML would give many mistakes in JSON another meaning: {"cpus": 0,5} has two keys. */
#ifndef MU_CLI_DOCUMENTS_DOCUMENT_H
#define MU_CLI_DOCUMENTS_DOCUMENT_H

#include "base/arena.h"
#include "cli/documents/node.h"

/* The documents of one file. `---` separates them, and empty ones are left out. */
struct cli_documents { /* zeroed: none */
    const struct cli_node *v;
    size_t count;
    struct mu_arena arena;
};

enum cli_documents_flags {
    CLI_COMPOSE_TAGS = 1, /* accept !reset and !override */
};

/* Parse the bytes of the file `name`, which is copied into the places. The text of an
 * error begins with the file, and with "FILE:LINE:COLUMN: " if the fault has a place.
 * Errors: MU_E_INVALID, MU_E_LIMIT. */
MU_NODISCARD int cli_documents_parse(const char *name,
                                     const char *data,
                                     size_t len,
                                     unsigned flags,
                                     struct cli_documents *out,
                                     struct mu_error *err);
void cli_documents_release(struct cli_documents *d);

/* Read a file for `app create` and `import`. "-" is standard input. Several documents
 * become a list. Such a file may be the export of a whole cluster, so JSON may be much
 * larger here. As in Marathon, it may also repeat a key. The caller owns *out. */
MU_NODISCARD int
cli_documents_read_json(const char *path, json_t **out, struct mu_error *err);

#endif
