/* Leads connections to service addresses to HAProxy, and queries to the name server.
 *
 * A local route makes the whole range this host's. The nftables table "ip muster" sends
 * the traffic on to two private ports, so that ports 53 and 80 stay free. Only this host
 * and its containers get through. A worker puts changed rules back at once, and a
 * missing route within a second. Loop thread only. */
#ifndef TRF_NETWORK_H
#define TRF_NETWORK_H

#include <muster/host.h>

#include "netlink.h"
#include "services/table.h"

/* Above the ports that the kernel gives to clients, and that agents offer by default. */
enum { TRF_DNS_PORT = 61053, TRF_PROXY_PORT = 61080 };
/* The private network's rules set this bit in the mark of the packets that may pass. On a
 * host with that network, no container reaches HAProxy without it. */
enum { TRF_JUDGED_MARK = 0x1000000 };

struct trf_network;
/* text is a sentence, or NULL when route and rules are in place again. is_walled: a
 * firewall has dropped all queries of the containers on the bridges. */
typedef void (*trf_network_cb)(void *arg, const char *text, bool is_walled);

struct trf_network *trf_network_create(const struct mu_host *host,
                                       struct trf_range range,
                                       uint32_t former_server,
                                       trf_network_cb problem_cb,
                                       void *arg);
/* Set route and rules, and block meanwhile. Queries to port 53 of former_server, unless
 * that is 0, reach the name server too. After an error it keeps trying. */
int trf_network_start(struct trf_network *n, struct mu_error *err);
/* Call this for each change of the table, for the addresses of VIP labels. */
void trf_network_changed(struct trf_network *n,
                         const struct svc_service *before,
                         const struct svc_service *after);
/* Route and rules stay. No problem_cb follows. */
void trf_network_close(struct trf_network *n, mu_cb closed_cb, void *arg);
/* Remove route and rules, if they exist. Blocks. */
int trf_network_remove(struct mu_error *err);

#endif
