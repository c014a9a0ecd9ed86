/* Handles the registry's answer to a commit: does the work that had to wait until the
 * commit was durable. */
#ifndef MU_APPS_MACHINE_STORE_ANSWERS_H
#define MU_APPS_MACHINE_STORE_ANSWERS_H

#include <stdbool.h>
#include <stdint.h>

struct scheduler;

/* Handle the answer to the commit with this token. If status is an error, `text` gives
 * the reason. Returns false, without changing anything, if the scheduler must give up
 * leadership because its memory may differ from the registry. */
bool answers_take(struct scheduler *s, uint64_t token, int status, const char *text);
/* Free the commits that have no answer yet, and the batch. */
void answers_forget(struct scheduler *s);

#endif
