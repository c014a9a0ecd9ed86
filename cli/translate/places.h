/* Remembers where a service has each setting (rights/settings.h), and in which words, so
 * that the masters' refusal can quote that line of the file. */
#ifndef MU_CLI_TRANSLATE_PLACES_H
#define MU_CLI_TRANSLATE_PLACES_H

#include "cli/translate/apps.h"

/* `places` is the member of struct cli_stack. */
void cmp_places_note(const struct cmp_apps *all, const struct cmp_app *a, json_t *places);
/* Return "FILE:LINE:COLUMN: KEY: VALUE", with the nearest place that the service has. The
 * caller frees it. */
char *cmp_places_quote(const json_t *places, const char *id, const char *setting);

/* Note that the key `written` sets a field of the app or job `id`. `path` has the form of
 * the masters' errors, such as "/expose(2)/port". */
void cmp_places_note_field(const struct cmp_apps *all,
                           const char *id,
                           const char *path,
                           const struct cmp_node *at,
                           const char *written);
/* Note all keys of an `x-muster`, before cmp_json_merge() merges it into `base`. */
void cmp_places_note_merge(const struct cmp_apps *all,
                           const char *id,
                           const json_t *base,
                           const struct cmp_node *own);
/* Return "FILE:LINE:COLUMN: KEY", or NULL if `x-muster` has not set the field. The caller
 * frees it. */
char *cmp_places_find_field(const json_t *places, const char *id, const char *path);

#endif
