/* Remembers where a service has each setting (rights/settings.h), and in which words, so
 * that the masters' refusal can quote that line of the file. */
#ifndef MU_CLI_COMPOSE_PLACES_H
#define MU_CLI_COMPOSE_PLACES_H

#include "cli/compose/apps.h"

/* `places` is the member of struct cli_stack. */
void cmp_places_note(const struct cmp_apps *all, const struct cmp_app *a, json_t *places);
/* Return "FILE:LINE:COLUMN: KEY: VALUE", with the nearest place that the service has. The
 * caller frees it. */
char *cmp_places_quote(const json_t *places, const char *id, const char *setting);

#endif
