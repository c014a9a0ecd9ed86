/* Converts a stored app definition of an earlier release. app_decode() calls these
 * functions. Pure. */
#ifndef MU_RECORDS_MIGRATE_DEFINITIONS_H
#define MU_RECORDS_MIGRATE_DEFINITIONS_H

#include <muster/app.h>

#include "codec/json_util.h"

/* The id in the record `o`, or NULL. */
const char *migrate_app_id(struct mu_jr *r, const struct mu_jv *o);
/* The key of the list that has all of the app's `expose`. */
const char *migrate_exposed_key(const struct mu_jv *o);
/* Call this when `app` is decoded. */
void migrate_app(struct mu_app *app);

#endif
