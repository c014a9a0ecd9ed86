/* Writes a file that the user names, and that may hold passwords. */
#ifndef MU_CLI_OUTPUT_FILE_H
#define MU_CLI_OUTPUT_FILE_H

#include <stddef.h>

struct cli_session;

/* Only the owner may read the file. A failure leaves an old file as it is, and prints an
 * error. Returns the exit status. */
int cli_write_file(struct cli_session *s, const char *path, const char *data, size_t len);

#endif
