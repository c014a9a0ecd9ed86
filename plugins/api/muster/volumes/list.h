/* Writes persistent volumes: GET /muster/volumes, and the volumes of one app. */
#ifndef MST_VOLUMES_LIST_H
#define MST_VOLUMES_LIST_H

#include <muster/json_writer.h>

#include "instance.h"

void mst_on_volumes(void *arg,
                    struct mu_http_exchange *x,
                    const struct mu_http_request *req);
/* Write the member "volumes", unless the app has no persistent volumes. */
void mst_write_volumes(struct mu_jw *w,
                       const struct plug_viewer *viewer,
                       const struct mu_app *app);
/* Return the sentence for a row of PLUG_HOMES_MISPLACED with volumes. Free it. */
char *mst_format_misplaced(const struct plug_viewer *viewer, const struct mu_home_row *h);
/* Write a sentence for each instance on a host that its constraints rule out. w must be
 * inside an array. */
void mst_write_misplaced(struct mu_jw *w,
                         const struct plug_viewer *viewer,
                         const struct mu_app *app);

#endif
