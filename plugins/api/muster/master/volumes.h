/* The persistent volumes of an app: where they are, and which task uses them. */
#ifndef MST_MASTER_VOLUMES_H
#define MST_MASTER_VOLUMES_H

#include <muster/app.h>
#include <muster/json_writer.h>

#include "common/viewer.h"

/* Write the member `volumes`. Nothing is written for an app without persistent
 * volumes. */
void mst_write_volumes(struct mu_jw *w,
                       const struct plug_viewer *viewer,
                       const struct mu_app *app);

#endif
