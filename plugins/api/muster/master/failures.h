/* The last failures of an app, the newest first. */
#ifndef MST_FAILURES_H
#define MST_FAILURES_H

#include <muster/json_writer.h>

#include "master/cluster.h"

/* Write the failures as a JSON array. They have two sources. The master remembers the
 * tasks that have ended since it became the leader. The app scheduler remembers only the
 * app's last failure, but keeps that failure across failovers. */
void mst_write_failures(struct mu_jw *w,
                        const struct mst_cluster *c,
                        const struct mu_app_row *app);

#endif
