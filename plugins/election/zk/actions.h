/* Functions that emit the actions of a step of the election's machine (machine.h). */
#ifndef ZKE_ACTIONS_H
#define ZKE_ACTIONS_H

#include "machine_data.h"

/* Append an action and return it. name may be NULL. The caller fills in the other members
 * of the result. */
struct zke_action *zke_act(struct zke_machine *m, int type, const char *name);
/* Emit a log message about a znode. error may be NULL. */
void zke_note(struct zke_machine *m,
              int level,
              const char *text,
              const char *znode,
              const char *error);
/* Return how long to wait after a refused request, and double *delay_ms for the next
 * refusal. */
uint64_t zke_next_retry_ms(uint64_t *delay_ms);

#endif
