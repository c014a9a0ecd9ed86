/* The leading master's views of persistent volumes: MU_Q_VOLUMES and MU_Q_RETENTION.
 *
 * Each agent reports its kept volumes (domain/kept.h) when it registers and when they
 * change. No decision of the master's machine depends on them, so the reports stay here,
 * in memory. Use this module only on the event loop's thread. */
#ifndef MU_MASTER_DRIVER_VOLUME_VIEWS_H
#define MU_MASTER_DRIVER_VOLUME_VIEWS_H

#include <muster/kind/api.h>

#include "base/map.h"

struct master;
struct mu_msg;

struct volume_views {      /* begins zeroed */
    struct mu_map reports; /* agent id -> its last report */
};

/* Store a KEPT_VOLUMES message that arrived on this link. */
void volume_views_take(struct volume_views *v,
                       const struct master *m,
                       uint64_t link,
                       const struct mu_msg *msg);
int volume_views_query(struct volume_views *v,
                       const struct master *m,
                       uint32_t type,
                       const char *key,
                       mu_row_cb cb,
                       void *arg);
/* Forget all reports. v can be used again. */
void volume_views_release(struct volume_views *v);

#endif
