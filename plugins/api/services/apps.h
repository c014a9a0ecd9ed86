/* Follows the definitions of apps and pods, and keeps their services in the table. A
 * deleted app keeps its service until its last task has ended. */
#ifndef SVL_APPS_H
#define SVL_APPS_H

#include "structs.h"

/* Read one definition. Returns a negative code if the scheduler cannot answer. */
int svl_apps_read(struct svl_catalog *c, const char *id);
/* Put the task into the list of its app, if its framework runs apps, or take it out. */
void svl_apps_join(struct svl_catalog *c, struct svl_task *t);
void svl_apps_leave(struct svl_catalog *c, struct svl_task *t);
/* Bring the services of c->unsettled into the table. The functions above only fill that
 * map. */
void svl_apps_settle(struct svl_catalog *c);
/* All tasks must have left. */
void svl_apps_release(struct svl_catalog *c);

#endif
