/* The connections between the replicas of a log. They use the HTTP port of the masters.
 *
 * Each master requests a stream from every other master: GET /api/v1/log/NAME. The other
 * master sends its messages on that stream. So there are two streams between two
 * replicas, one for each direction, and a replica is up when both work.
 *
 * A stream consists of frames: a length (4 bytes, little-endian) and a message. An empty
 * frame is sent every second, so that the receiver notices a dead connection. All
 * functions run on the loop thread. */
#ifndef RLOG_LINKS_H
#define RLOG_LINKS_H

#include <muster/host.h>

struct rlog_links;

struct rlog_links_config {
    const struct mu_host *host;
    const char *name; /* the name of the log; copied */
    uint64_t id;      /* the id of this replica */
    void (*up)(void *arg, uint64_t id, const char *address);
    void (*down)(void *arg, uint64_t id);
    /* The result of rlog_links_known() may have changed. This callback is not called for
     * changes that rlog_links_set() makes. */
    void (*known)(void *arg);
    void (*message)(void *arg, uint64_t id, const void *data, size_t len);
    void *arg;
};

struct rlog_links *rlog_links_create(const struct rlog_links_config *cfg);
/* Set the addresses of all masters ("host:port"). Connect to the new ones, and disconnect
 * from those that are not in the list. This master's own address is ignored. */
void rlog_links_set(struct rlog_links *l, const char *const *addresses, size_t count);
/* Return the number of masters in the list, including this one. An address does not
 * count if it leads to this master itself, or if it is a second address of another
 * replica. */
size_t rlog_links_known(const struct rlog_links *l);
/* Close all connections. No callback of the config is called afterwards. cb is called
 * when everything is released. */
void rlog_links_close(struct rlog_links *l, mu_cb cb, void *arg);

#endif
