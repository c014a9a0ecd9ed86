/* The boolean keys of `x-muster`. They take the same spellings as Compose's own, such as
 * True and yes. */
#ifndef MU_CLI_TRANSLATE_BOOLEANS_H
#define MU_CLI_TRANSLATE_BOOLEANS_H

#include "cli/translate/tree.h"

/* "true" or "false" for a spelling that Compose accepts, or else NULL. */
const char *cmp_boolean_text(const char *text);
/* Rewrite the booleans below this `x-muster`, of a service or a volume, to true and
 * false. Other values stay, and the code that reads them reports the error. */
void cmp_booleans_settle(struct cmp_node *own);

#endif
