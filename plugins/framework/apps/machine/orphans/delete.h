/* Ends orphans (orphans.h) on a person's command. The registry stores a tombstone
 * (ended.h) for each. If this leader ends after that, the next one finds the task or home
 * in the report of its agent, and ends it. */
#ifndef MU_APPS_MACHINE_ORPHANS_DELETE_H
#define MU_APPS_MACHINE_ORPHANS_DELETE_H

#include "machine/orphans/orphans.h"
#include "machine/store/records.h"

struct sched_home;

/* Check the ids of MU_CMD_ORPHANS_DELETE, and append the records that the registry must
 * store. The tasks that use the named homes are added to ids. Returns MU_E_NOT_FOUND or
 * MU_E_INVALID, and no records, if the command is refused. */
MU_NODISCARD int orphans_propose_deletion(struct scheduler *s,
                                          struct mu_strings *ids,
                                          struct record_list *out,
                                          struct mu_error *err);
/* The registry has stored these records, or has failed to. */
void orphans_end_deletion(struct scheduler *s,
                          const struct mu_strings *ids,
                          bool is_stored);

/* Add a home with data and without an instance, from the resources of o. The caller
 * stores it. */
struct sched_home *orphan_make_home(struct scheduler *s, const struct orphan *o);
/* Add the home o to the table of homes, and give it up. The caller frees o. */
void orphan_give_up_home(struct scheduler *s, const struct orphan *o);
void orphan_send_kill(struct scheduler *s,
                      const struct mu_task_id *id,
                      const struct mu_agent_id *agent_id);

#endif
