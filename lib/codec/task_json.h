/* Converts task definitions and statuses to compact JSON and back. Messages and the
 * agent's journal use the same format. */
#ifndef MU_CODEC_TASK_JSON_H
#define MU_CODEC_TASK_JSON_H

#include "codec/json_util.h"

void task_info_encode(struct mu_jw *w, const struct mu_task_info *t);
/* Returns a new definition with one reference, or NULL if r has an error. */
struct mu_task_info *task_info_decode(struct mu_jr *r, const struct mu_jv *o);
/* Like task_info_decode(), but the result must not be changed. All its environment
 * variables share one allocation. This saves time after an election: the variables make
 * up most of a definition, and a new leader decodes the definitions of all tasks. */
const struct mu_task_info *task_info_decode_packed(struct mu_jr *r,
                                                   const struct mu_jv *o);
void task_status_encode(struct mu_jw *w, const struct mu_task_status *s);
void task_status_decode(struct mu_jr *r,
                        const struct mu_jv *o,
                        struct mu_task_status *out);

#endif
