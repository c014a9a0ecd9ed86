/* Apps that borrow the persistent volumes of other apps, which are called lenders.
 *
 * A borrower's tasks and new homes go to the agent of its lenders. The volumes stay
 * resources of the lender's home, and the tasks name them in `borrowed_volumes`. The
 * master and the agent destroy no volume that a task borrows.
 *
 * A home lends only when the registry has stored that it has data. From then on, no
 * leader gives it up unless a user asks for that. commands/borrow_check.h has the rules
 * for such requests. */
#ifndef MU_APPS_MACHINE_HOMES_LENDING_H
#define MU_APPS_MACHINE_HOMES_LENDING_H

#include <muster/buf.h>

#include "machine/homes/homes.h"

/* The only home of the app that is not given up. NULL: it has none, or several. */
const struct sched_home *lending_home_of(const struct scheduler *s, const char *app_id);
/* Find the volumes that def borrows, and return the home of one lender. out_volumes gets
 * the `borrowed_volumes` of a task. If the result is NULL, no task of def can start, and
 * `why` gets the reason. Both outputs may be NULL. */
const struct sched_home *lending_find(const struct scheduler *s,
                                      const struct mu_app *def,
                                      struct mu_pairs *out_volumes,
                                      struct mu_buf *why);
/* Does def borrow volumes that no task can get now? def may be NULL. */
bool lending_must_wait(const struct scheduler *s, const struct mu_app *def);
/* Return a home on whose agent the first home of this lender must be, because one of its
 * borrowers is bound there. NULL: any agent will do. */
const struct sched_home *lending_anchor(const struct scheduler *s, const char *lender);
/* h may lend more than before, so its borrowers should try again. */
void lending_wake(struct scheduler *s, const struct sched_home *h);
/* Give up the homes of def that have no data and are not on its lenders' agent. */
void lending_settle(struct scheduler *s, const struct mu_app *def);

#endif
