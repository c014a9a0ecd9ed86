/* The agent's side of one keeper: finds or starts it, sends it orders, and has its latest
 * status. A keeper outlives the agent. Loop thread only. */
#ifndef FLO_KEEPERS_H
#define FLO_KEEPERS_H

#include "address.h"
#include "kit/jobs.h"

struct flo_handle {
    struct flo_status status;
    bool has_ended; /* after an order to do so */

    /* Private: */
    struct plug_jobs *jobs;
    char *dir;
    int fd; /* negative: not connected */
    struct program_run *run;
    uint64_t start_at_ms;
    uint32_t unanswered;
    bool was_told_to_end;
};

struct flo_handle *
flo_handle_open(struct plug_jobs *jobs, const char *parent_dir, const struct flo_ip *ip);
/* Take the answer to the last order, and send this one. Call it several times a second.
 */
void flo_handle_tell(struct flo_handle *h, const struct flo_order *order);
/* This removes the directory of a keeper that has ended. */
void flo_handle_close(struct flo_handle *h);

#endif
