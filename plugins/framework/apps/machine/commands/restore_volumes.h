/* The command MU_CMD_VOLUME_RESTORE. It adds a home for kept volumes, and gives up the
 * home that the new one replaces, in one commit. homes/restore.h describes what follows.
 * With a home in place of the volumes, it undoes a switch (homes/way_back.h).
 */
#ifndef MU_APPS_MACHINE_COMMANDS_RESTORE_VOLUMES_H
#define MU_APPS_MACHINE_COMMANDS_RESTORE_VOLUMES_H

#include "machine/commands/proposal.h"

struct record_list;

void restore_propose(struct scheduler *s, struct proposal *p, struct outcome *o);
/* Add the record of the new home to `out`. */
void restore_record(const struct scheduler *s,
                    const struct proposal *p,
                    struct record_list *out);
/* The registry has stored the proposal. */
void restore_apply(struct scheduler *s, const struct proposal *p);

#endif
