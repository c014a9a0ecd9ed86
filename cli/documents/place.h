/* A place in a user's file, and errors that name it. */
#ifndef MU_CLI_DOCUMENTS_PLACE_H
#define MU_CLI_DOCUMENTS_PLACE_H

#include <stddef.h>

#include <muster/error.h>

/* Lines and columns count from 1. A column is a character. */
struct cli_place {
    const char *file;
    unsigned line, column;
};
/* printf(CLI_PLACE ": ...", CLI_PLACE_OF(node->place)) writes "FILE:LINE:COLUMN: ...". */
#define CLI_PLACE "%s:%u:%u"
#define CLI_PLACE_OF(place) (place).file, (place).line, (place).column

/* The place of the character that begins at text[at]. */
struct cli_place cli_place_in(const char *file, const char *text, size_t at);
/* Like mu_fail(), with "FILE:LINE:COLUMN: " in front, or "FILE: " if the line is 0. A
 * long path loses its beginning, so that the cause still fits. */
int cli_fail_at(struct mu_error *err, int code, struct cli_place at, const char *fmt, ...)
    MU_PRINTF(4, 5);

#endif
