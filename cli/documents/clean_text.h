/* Turns a text file, as editors save it, into plain UTF-8 with \n at the end of lines.
 * It accepts byte-order marks, UTF-16, CRLF and CR. Other encodings and zero
 * bytes get an error "FILE:LINE:COLUMN: cause". No error quotes the text, because
 * it may hold passwords. */
#ifndef MU_CLI_DOCUMENTS_CLEAN_TEXT_H
#define MU_CLI_DOCUMENTS_CLEAN_TEXT_H

#include <stddef.h>

#include <muster/error.h>

enum { CLI_TEXT_MAX_MIB = 8 }; /* like the body of a request */

/* The name of `path` in messages. */
const char *cli_text_name(const char *path);
/* Read the file `path`. "-" is standard input. The caller frees *out_text. Errors: errno
 * codes, MU_E_INVALID, MU_E_LIMIT. */
MU_NODISCARD int cli_text_read(const char *path, char **out_text, struct mu_error *err);
/* The same for the bytes of a file. `name` is for errors. */
MU_NODISCARD int cli_text_clean(const char *name,
                                const char *data,
                                size_t len,
                                char **out_text,
                                struct mu_error *err);
/* Name the character at `s` if it only looks like a quotation mark, a space or a hyphen,
 * or is invisible: "a typographic quotation mark; write \" or '". Otherwise return NULL.
 * Call this where such a character would be syntax: at the start of a key or value. */
const char *cli_text_lookalike(const char *s);
/* Is it such a character, and one that people do not see? */
bool cli_text_looks_blank(const char *s);

#endif
