/* Reads YAML with libyaml, and explains its syntax errors. The only file that knows
 * libyaml. No error quotes a value, because it may be a password. */
#ifndef MU_CLI_DOCUMENTS_YAML_READER_H
#define MU_CLI_DOCUMENTS_YAML_READER_H

#include "cli/documents/tree.h"

/* `text` comes from clean_text.h. The places point to `file`. */
MU_NODISCARD int cli_yaml_read(const char *file,
                               const char *text,
                               bool has_compose_tags,
                               struct cli_tree *tree,
                               struct mu_error *err);

#endif
