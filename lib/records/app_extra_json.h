/* The member `extra` of an app's record. Its value is a string that contains a JSON
 * object.
 *
 * It holds the checks, secrets and limits in the form of Marathon's API. */
#ifndef MU_RECORDS_APP_EXTRA_JSON_H
#define MU_RECORDS_APP_EXTRA_JSON_H

#include <muster/app.h>

#include "codec/json_util.h"

/* Return the value of `extra` for the app `a`, or NULL if the object would be empty. The
 * caller frees the string. */
char *app_extra_encode(const struct mu_app *a);
/* Decode `text`, the value of `extra`, which may be NULL. If struct mu_app has a field
 * for a member, the value is stored in that field. The other members are kept in
 * a->extra_json. */
void app_extra_decode(struct mu_jr *r, const char *text, struct mu_app *a);

#endif
