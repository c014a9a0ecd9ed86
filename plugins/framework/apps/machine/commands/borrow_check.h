/* The rules between apps that borrow volumes and their lenders (homes/lending.h). No
 * check changes the scheduler's state. */
#ifndef MU_APPS_MACHINE_COMMANDS_BORROW_CHECK_H
#define MU_APPS_MACHINE_COMMANDS_BORROW_CHECK_H

#include "machine/commands/proposal.h"

/* Check the sorted changes of p's deployment, as borrowers and as lenders. */
MU_NODISCARD int borrow_check_changes(const struct scheduler *s,
                                      const struct proposal *p,
                                      struct outcome *o);
/* May p, a wipe or a restore, take the homes in p->given_up from their borrowers? */
MU_NODISCARD int borrow_check_given_up(const struct scheduler *s,
                                       const struct proposal *p,
                                       struct outcome *o);
/* Return MU_E_CONFLICT if an app borrows this volume. NULL stands for any volume. */
MU_NODISCARD int borrow_check_unused(const struct scheduler *s,
                                     const char *lender,
                                     const char *volume,
                                     struct outcome *o);

#endif
