/* Freezes containers for a limited time. Each cgroup and process is written to a record
 * in the scratch before it is frozen, so any process can thaw them. */
#ifndef BACKUPS_FREEZE_H
#define BACKUPS_FREEZE_H

#include "program/child.h"

/* Call `work` while the order's `users` are frozen, for at most its freezeMs. */
int freeze_during(const json_t *order,
                  int (*work)(const json_t *order, struct mu_error *err),
                  struct mu_error *err);
/* Thaw all that the record names, and remove the record. */
void freeze_undo(const char *scratch);

#endif
