/* Follows the definitions of apps and pods, and keeps their services in the table. A
 * deleted app keeps its service until its last own task has ended. An app without a
 * definition may have the service that a host has told of (kept.h). */
#ifndef SVL_APPS_H
#define SVL_APPS_H

#include "structs.h"

/* Find or create the app, and read the definition of a new one. */
struct svl_app *svl_apps_meet(struct svl_catalog *c, const char *id);
/* The app's service may have changed, or nothing may be left of the app. */
void svl_apps_unsettle(struct svl_catalog *c, struct svl_app *a);
/* Does the app scheduler have a record of the app's task? */
bool svl_apps_has_record(const struct svl_catalog *c,
                         const struct svl_app *a,
                         const char *task_id);
/* Call this when the task's fitness has changed. */
void svl_apps_review(struct svl_catalog *c, struct svl_task *t);
/* Read one definition. Returns a negative code if the scheduler cannot answer. */
int svl_apps_read(struct svl_catalog *c, const char *id);
/* Put the task into the list of its app, if its framework runs apps, or take it out. */
void svl_apps_join(struct svl_catalog *c, struct svl_task *t);
void svl_apps_leave(struct svl_catalog *c, struct svl_task *t);
/* Bring the services of c->unsettled into the table. The functions above only fill that
 * map. */
void svl_apps_settle(struct svl_catalog *c);
/* Set c->isolates_groups. If that is a change, publish all apps again. */
void svl_apps_isolate(struct svl_catalog *c, bool isolates_groups);
/* Set c->exemptions, which may have changed, and publish the projects again. */
void svl_apps_exempt(struct svl_catalog *c, const struct prl_exemptions *exemptions);
/* Whether its containers have addresses of their own, outside the private network. */
bool svl_is_on_bridge(const struct mu_app *def);
/* All tasks must have left. */
void svl_apps_release(struct svl_catalog *c);

#endif
