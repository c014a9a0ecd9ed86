/* One end of a tunnel that carries many TCP connections over one byte stream. `muster
 * forward` has one end, and the agent's extension `forward` the other. The frames are in
 * plugins/api/muster/README.md.
 *
 * Each connection is a lane, and the tunnel owns its socket. A lane sends only as much as
 * the other end has room for, so a slow reader holds up no other lane. The owner passes
 * all that arrives on the stream to plug_tunnel_take(), and sends `out`. While `out` is
 * empty, it waits for `fd` and calls plug_tunnel_serve(). No call blocks. One thread. */
#ifndef PLUG_TUNNEL_H
#define PLUG_TUNNEL_H

#include <muster/buf.h>
#include <muster/error.h>

#define PLUG_TUNNEL_PROTOCOL "muster-forward"

enum { PLUG_TUNNEL_LANES_MAX = 500, PLUG_TUNNEL_WINDOW = 256 * 1024 };

/* The callbacks must not call the tunnel. */
struct plug_tunnel_owner {
    /* Return a non-blocking socket that has begun to connect, or a negative errno code.
     * After a failure, the next attempt follows. NULL: the other end may open no lane. */
    int (*dial)(void *arg, unsigned attempt);
    unsigned attempts;
    /* The other end could not connect. May be NULL. */
    void (*refused)(void *arg, const char *why);
    void *arg;
};

struct plug_lane;
struct plug_tunnel {
    struct plug_tunnel_owner owner;
    int fd; /* readable if a socket is ready */
    struct mu_buf in, out;
    char *piece; /* room for one read */
    struct plug_lane *lanes;
    size_t lane_count;
    uint32_t last_id;
};

/* Returns 0, or a negative errno code. Close the tunnel in any case. */
MU_NODISCARD int plug_tunnel_open(struct plug_tunnel *t,
                                  const struct plug_tunnel_owner *owner);
/* Reset all connections. */
void plug_tunnel_close(struct plug_tunnel *t);
/* Take over a connected, non-blocking socket, for which the other end then dials. */
void plug_tunnel_add(struct plug_tunnel *t, int fd);
/* MU_E_PROTOCOL: the other end breaks the rules, or does not read. Close the tunnel. */
MU_NODISCARD int plug_tunnel_take(struct plug_tunnel *t, const char *data, size_t len);
void plug_tunnel_serve(struct plug_tunnel *t);
/* Add a frame to `out` that the other end ignores, whatever its version. */
void plug_tunnel_keep_alive(struct plug_tunnel *t);

#endif
