/* The verbs and options of Docker Compose that Muster lacks, each with one sentence that
 * says what to do instead. These functions do no I/O. */
#ifndef MU_CLI_UNSUPPORTED_H
#define MU_CLI_UNSUPPORTED_H

#include <stddef.h>

/* `group` is "compose". NULL: Docker Compose has no such verb either. */
const char *cli_advice_for_verb(const char *group, const char *verb);
/* `command` is "compose up", or "compose" before the verb. `name` has `len` bytes and no
 * hyphens in front, and may be a letter. NULL: Docker Compose has no such option either.
 */
const char *cli_advice_for_option(const char *command, const char *name, size_t len);

#endif
