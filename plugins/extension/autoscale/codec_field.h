/* The member `autoscale` of apps and pods. Pure functions. */
#ifndef ASC_CODEC_FIELD_H
#define ASC_CODEC_FIELD_H

#include <muster/fields.h>

#include "machine.h"

#define ASC_FIELD "autoscale"

extern const char asc_schema[];

/* Read the member's value, and fail if this app cannot scale by it. */
int asc_policy_decode(const struct mu_app *app,
                      const char *json,
                      struct asc_policy *out,
                      struct mu_error *err);
/* The CPU use of one instance that counts as 100 %. */
uint64_t asc_full_cpu_milli(const struct mu_app *app);

#endif
