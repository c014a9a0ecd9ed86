/* Reads a file that the user names, or standard input. */
#ifndef MU_CLI_INPUT_FILE_H
#define MU_CLI_INPUT_FILE_H

#include <muster/error.h>

/* Read the file as UTF-8 text. "-" is standard input. The caller frees *out_text. */
MU_NODISCARD int cli_read_file(const char *path, char **out_text, struct mu_error *err);

#endif
