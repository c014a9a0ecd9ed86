/* One keepalived for one address: its files in the working directory, and its news. */
#ifndef FLO_KEEPALIVED_H
#define FLO_KEEPALIVED_H

#include "host/links.h"
#include "program/child.h"

struct flo_keepalived {
    struct flo_child child;
    int news_fd;
    bool has_spoken; /* it handles signals */
    bool has_fault;  /* it cannot use its link */
    uint64_t config_hash;
    uint32_t peers_hash, priority;
};

/* Returns a negative errno after a failure. */
int flo_keepalived_open(struct flo_keepalived *k);
/* After a failure, no child runs, and its line has the reason. */
void flo_keepalived_start(struct flo_keepalived *k,
                          const struct flo_address *a,
                          const struct flo_link *link,
                          uint32_t priority);
/* Pass changes on. A holder keeps the address. After a failure, call this again. */
void flo_keepalived_update(struct flo_keepalived *k,
                           const struct flo_address *a,
                           const struct flo_link *link,
                           uint32_t priority);
/* Returns whether there was news. Sets *had_rival if another holder has given way. */
bool flo_keepalived_read(struct flo_keepalived *k, bool *had_rival);

#endif
