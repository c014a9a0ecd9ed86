/* Runs the attempts of HTTP, HTTPS and TCP checks, with libcurl on the process's loop.
 *
 * Each attempt opens a new connection, because the check must also test that the task
 * accepts connections. An attempt does not follow redirects, and accepts any certificate
 * and old TLS versions. It reads the body only so that the server can complete its
 * answer. Use this module only on the event loop's thread. */
#ifndef MU_PROBE_NET_PROBE_H
#define MU_PROBE_NET_PROBE_H

#include <muster/host.h>

#include "domain/probe.h"

struct net_prober;
struct net_probe;

typedef void (*mu_probe_cb)(void *arg, const struct mu_probe_outcome *outcome);

struct net_prober *net_prober_create(const struct mu_host *host);
/* End all attempts without calling their callbacks, and free n. Then cb runs from the
 * loop. */
void net_prober_close(struct net_prober *n, mu_cb cb, void *arg);

/* Begin an attempt. fd is an unconnected socket, which the attempt uses and closes. If fd
 * is -1, the attempt opens its own socket. cb runs once, from the loop. Do not use the
 * attempt afterwards. */
struct net_probe *net_probe_start(
    struct net_prober *n, const struct mu_probe *what, int fd, mu_probe_cb cb, void *arg);
/* Cancel the attempt and free it. cb is not called. Never call this inside cb. */
void net_probe_cancel(struct net_probe *p);

#endif
