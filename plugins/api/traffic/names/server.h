/* Serves DNS clients on UDP and TCP. A connection has one query at a time, and the next
 * is read when the answer has been sent. So a client cannot fill our memory. */
#ifndef MU_NAMES_SERVER_H
#define MU_NAMES_SERVER_H

#include "forward.h"
#include "peer.h"

#define CLIENTS_MAX 256

struct server {
    struct zone *zone;
    struct forwarder *forwarder;
    struct peer *udp, *tcp; /* tcp: NULL when the server has retired */
    int predecessor;        /* see listeners.h. While it is open, we read nothing */
    const char *address;    /* our own, from which the host's queries come */
    uv_timer_t timer, early_timer;
    uint64_t hold_until_ms; /* 0: queries are not held any more */
    struct mu_list held, early, clients;
    size_t held_count, early_count, client_count;
    struct mu_buf answer;
    bool is_closing;
};

/* Set `zone`, `forwarder`, `address` and `predecessor` before. The server takes the
 * sockets. */
void server_open(struct server *s, uv_loop_t *loop, int udp_fd, int tcp_fd);
/* Call this when the zone is loaded. Until then, our names wait for a short time. */
void server_release_held(struct server *s);
/* Call this after changes of the zone. Queries of new tasks may wait for them. */
void server_release_early(struct server *s);
/* Leave new queries and connections to another process that has the same sockets. */
void server_retire(struct server *s);
bool server_is_idle(const struct server *s);
/* Close the forwarder first. */
void server_close(struct server *s);

#endif
