/* Builds the registry records for a proposal (proposal.h). The registry stores all of
 * them in one commit. */
#ifndef MU_APPS_MACHINE_COMMANDS_PROPOSAL_RECORDS_H
#define MU_APPS_MACHINE_COMMANDS_PROPOSAL_RECORDS_H

struct proposal;
struct record_list;
struct scheduler;

void proposal_record(const struct scheduler *s,
                     const struct proposal *p,
                     struct record_list *out);

#endif
