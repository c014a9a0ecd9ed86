/* A copy of the table of services that follows decoded lines (codec.h).
 *
 * The table's events tell the owner of each change. A snapshot changes only what differs,
 * and one that breaks off removes nothing. No I/O. */
#ifndef MU_SERVICES_COPY_H
#define MU_SERVICES_COPY_H

#include "services/codec.h"
#include "services/table.h"

/* The number of a line in which a host tells of a peer. Its own report has none. */
enum { SVC_TOLD_NODE = 1 };

struct svc_copy {
    struct svc_table table;
    uint64_t number;   /* the last that a line has had since SVC_LINE_BEGIN */
    bool is_complete;  /* a snapshot has ended, now or earlier */
    bool is_receiving; /* between the begin and the end of a snapshot */

    /* Private. The entries that no line has named since SVC_LINE_BEGIN. */
    struct mu_map old_services, old_nodes;
    struct mu_map old_instances; /* agent's id -> struct mu_map of instances' ids */
    struct mu_map awaited;
    bool has_all_sites;     /* SVC_ALL_SITES has come since then */
    struct mu_buf outgrown; /* the former lines of peers that this snapshot has shrunk */
};

void svc_copy_init(struct svc_copy *c, const struct svc_table_events *events, void *arg);
/* Takes the line's entry. Types that do not concern the table are ignored. */
void svc_copy_apply(struct svc_copy *c, struct svc_line *line);
/* Append the answer to SVC_LINE_ASK: instances that the snapshot has not named, then such
 * services of apps and peers, and SVC_LINE_TOLD. It leaves entries out to stay near 8
 * MiB. */
void svc_copy_tell(const struct svc_copy *c, bool wants_all, struct mu_buf *out);
/* Without events. */
void svc_copy_release(struct svc_copy *c);

#endif
