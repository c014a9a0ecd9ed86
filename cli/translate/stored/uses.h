/* Gives the definitions of a project its stored variables and registry credentials.
 * README.md has the design. */
#ifndef MU_CLI_TRANSLATE_STORED_USES_H
#define MU_CLI_TRANSLATE_STORED_USES_H

#include "cli/translate/apps.h"

/* Fill a->stored_variables. Call this before the service's command is translated. */
void cmp_stored_begin(struct cmp_apps *all, struct cmp_app *a);
/* Add the secrets to the finished definition. */
void cmp_stored_write(struct cmp_apps *all, struct cmp_app *a);
/* The value of a secret as {"parts": ...}. NULL if `text` has no stored variable. */
json_t *cmp_stored_parts(const struct cmp_apps *all, const char *text);
/* The secret of the variable if that value is just one variable, or else NULL. */
const char *cmp_stored_whole(const json_t *value);
/* Warn of the stored variables that this machine overrides. */
void cmp_stored_warn(const struct cmp_apps *all);

#endif
