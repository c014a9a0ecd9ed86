/* The way back from a switched home in which the instance does not start.
 *
 * The replaced home is given up, but settle.c does not clear it until a task may have run
 * in its successor. Until then, one commit can exchange the two again
 * (commands/restore_volumes.h). */
#ifndef MU_APPS_MACHINE_HOMES_WAY_BACK_H
#define MU_APPS_MACHINE_HOMES_WAY_BACK_H

#include "machine/homes/homes.h"

/* The home with this id of a row, if h has replaced it. Otherwise NULL. */
const struct sched_home *
way_back_former(const struct scheduler *s, const struct sched_home *h, const char *id);
/* Return why the instance of h cannot go back, or NULL. `former` may be NULL. */
const char *way_back_obstacle(const struct scheduler *s,
                              const struct sched_home *h,
                              const struct sched_home *former);
/* A task of h has ended unasked. h may be NULL. */
void way_back_note_failure(struct sched_home *h, const char *message);
/* The view PLUG_HOMES_STARTING. Returns the number of rows. */
int way_back_query(const struct scheduler *s,
                   const char *former_id,
                   mu_row_cb cb,
                   void *arg);

#endif
