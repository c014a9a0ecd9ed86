/* A pod is stored like an app, with one additional member `pod`. This file converts that
 * member to JSON and back. See app_json.h for the rest of the record. */
#ifndef MU_RECORDS_POD_JSON_H
#define MU_RECORDS_POD_JSON_H

#include <muster/app.h>

#include "codec/json_util.h"

/* Write the member `pod`. Nothing is written if pod is NULL. */
void pod_encode(struct mu_jw *w, const struct mu_pod *pod);
/* If o has the member `pod`, read it and turn the app `a` into a pod. */
void pod_decode(struct mu_jr *r, const struct mu_jv *o, struct mu_app *a);

#endif
