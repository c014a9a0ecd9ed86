/* Builds the scheduler's state from the records of the registry. */
#ifndef MU_APPS_MACHINE_STORE_LOAD_H
#define MU_APPS_MACHINE_STORE_LOAD_H

#include "machine/scheduler.h"

/* Load one record. The records arrive in any order. */
void load_entry(struct scheduler *s, const struct scheduler_record *r);
/* All records were read, or reading has failed. */
void load_finished(struct scheduler *s, int status, const char *text);

#endif
