/* Converts the checks of tasks, such as health checks, and their results to JSON and
 * back, for messages, the agent's journal and task records. Members with the value 0,
 * false or NULL are left out. */
#ifndef MU_CODEC_CHECK_JSON_H
#define MU_CODEC_CHECK_JSON_H

#include "codec/json_util.h"

/* Write the list as member `key`. Nothing is written for an empty list. */
void checks_encode(struct mu_jw *w, const char *key, const struct mu_checks *c);
void check_results_encode(struct mu_jw *w,
                          const char *key,
                          const struct mu_check_results *r);
/* Append the list in member `key` of o to out. */
void checks_decode(struct mu_jr *r,
                   const struct mu_jv *o,
                   const char *key,
                   struct mu_checks *out);
void check_results_decode(struct mu_jr *r,
                          const struct mu_jv *o,
                          const char *key,
                          struct mu_check_results *out);

#endif
