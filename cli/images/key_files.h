/* Decides which files of a project hold keys or passwords. Such files travel as stored
 * secrets, and not in a definition or a blob. The functions are pure. */
#ifndef MU_CLI_IMAGES_KEY_FILES_H
#define MU_CLI_IMAGES_KEY_FILES_H

#include "cli/volumes/scan.h"

enum {
    CLI_SECRET_BYTES_MAX = 256 * 1024, /* the masters' limit */
    CLI_KEY_START_BYTES = 1024,        /* enough of a key for cli_has_private_key() */
};

bool cli_has_key_suffix(const char *path);
/* Whether this part of a file has the header of a private key. If the file is too large
 * for a secret, the key's data must follow, because libraries that parse keys have the
 * header too. */
bool cli_has_private_key(const char *data, size_t len, size_t file_bytes);

/* Return a new object for the files that git ignores beside tracked ones, or that other
 * users may not read. The value of a path is true if the file becomes a secret. A tree
 * such as node_modules has too many, so the smallest groups come first, up to `limit`
 * files. `is_private_checkout`: others may not read the project's directory. */
json_t *
cli_suspected_keys(const struct cli_scan *scan, bool is_private_checkout, size_t limit);

#endif
