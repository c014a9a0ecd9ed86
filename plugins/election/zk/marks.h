/* Changes and checks the mark of the leader's znode (docs/high-availability.md). The mark
 * is the version of the znode's data in ZooKeeper, so the leader changes the mark by
 * writing the same data again. A standby may depose a silent leader only while the znode
 * still has the mark that the standby knows. */
#ifndef ZKE_MARKS_H
#define ZKE_MARKS_H

#include <muster/kind/election.h>

#include "zk/session.h"

/* With this value, zke_mark_delete() deletes the znode without checking its mark. */
#define ZKE_ANY_MARK 0

/* Write data to the znode at path, and call cb with its new mark. */
void zke_mark_change(
    struct zks *s, const char *path, const struct mu_buf *data, mu_mark_cb cb, void *arg);
/* Delete the znode at path if it has this mark. The outcome only appears in the log. */
void zke_mark_delete(const struct mu_host *host,
                     struct zks *s,
                     const char *path,
                     uint64_t mark);

#endif
