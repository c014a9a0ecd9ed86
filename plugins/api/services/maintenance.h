/* The catalog's copy of the projects that are in maintenance mode
 * (interfaces/maintenance.h). The mode applies to the apps directly in the project's
 * group, and so not to the previews inside it. Loop thread. */
#ifndef SVL_MAINTENANCE_H
#define SVL_MAINTENANCE_H

#include "structs.h"

/* Returns false while the projects are not known. No host may get the table until then,
 * because it would open their sites. Call svl_apps_settle() afterwards. */
bool svl_maintenance_read(struct svl_catalog *c);
/* Give an app's service the mode of its project. */
void svl_maintenance_apply(const struct svl_catalog *c, struct svc_service *s);
void svl_maintenance_release(struct mu_map *projects);

#endif
