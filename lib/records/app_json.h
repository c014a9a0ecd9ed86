/* Converts app definitions (muster/app.h) to the registry's JSON and back. This format is
 * Muster's own. It stores every value exactly: resources in thousandths, shares in
 * millionths and times in ms. */
#ifndef MU_RECORDS_APP_JSON_H
#define MU_RECORDS_APP_JSON_H

#include <muster/app.h>

#include "codec/json_util.h"

void app_encode(struct mu_jw *w, const struct mu_app *a);
/* The same, into an object that is open. */
void app_encode_members(struct mu_jw *w, const struct mu_app *a);
/* Returns a new definition with one reference, or NULL if r has an error. */
struct mu_app *app_decode(struct mu_jr *r, const struct mu_jv *o);

#endif
