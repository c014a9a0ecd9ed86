/* Reads and writes the files that the user names. */
#ifndef MU_CLI_USER_FILES_H
#define MU_CLI_USER_FILES_H

#include <stddef.h>

#include <muster/buf.h>
#include <muster/error.h>

struct cli_session;

/* Read the file as UTF-8 text. "-" is standard input. The caller frees *out_text. */
MU_NODISCARD int cli_read_file(const char *path, char **out_text, struct mu_error *err);
/* Append the file as it is. Errors: errno codes, -EFBIG (`out` is full). */
MU_NODISCARD int cli_read_bytes(const char *path, struct mu_buf *out);
/* The same, but "-" is standard input. */
MU_NODISCARD int cli_read_input(const char *path, struct mu_buf *out);
/* Write a file that may hold passwords, so only its owner may read it. A failure leaves
 * an old file as it is, and prints an error. Returns the exit status. */
int cli_write_file(struct cli_session *s, const char *path, const char *data, size_t len);

#endif
