/* /muster/orphans: the tasks and volumes of the app scheduler that its registry has never
 * known, and that no app has adopted. */
#ifndef MST_ORPHANS_H
#define MST_ORPHANS_H

#include "instance.h"

void mst_on_orphans(void *arg,
                    struct mu_http_exchange *x,
                    const struct mu_http_request *req);
void mst_on_orphan_delete(void *arg,
                          struct mu_http_exchange *x,
                          const struct mu_http_request *req);
/* Append one sentence about the orphans, if there are any. */
void mst_put_orphan_problem(struct mu_buf *text, const struct plug_viewer *viewer);

#endif
