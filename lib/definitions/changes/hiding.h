/* Hides what looks like a password, because diffs end in the logs of CI systems. This is
 * a guess from names and forms. Pure functions. */
#ifndef MRT_HIDING_H
#define MRT_HIDING_H

#include <stdbool.h>
#include <stddef.h>

#define MRT_HIDDEN "(hidden)"

/* Does the name of a variable, an option or a file suggest a secret value? */
bool mrt_name_is_secret(const char *name, size_t len);
/* Return the text without credentials in URLs, private keys, and values that follow such
 * a name. It has as many lines as before. The caller frees it. */
char *mrt_text_hidden(const char *text);

#endif
