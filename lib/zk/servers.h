/* The addresses of a URL's ZooKeeper servers.
 *
 * Host names are looked up in the background. If a name server does not answer, the known
 * addresses remain. Each round goes through all addresses in a random order, so that the
 * clients spread over the servers. As an exception, the most recently tried address is
 * put at the end of the next round. All functions run on the loop thread. */
#ifndef ZK_SERVERS_H
#define ZK_SERVERS_H

#include <muster/host.h>

struct sockaddr_storage;
struct zks_servers;

/* hosts: "name:port,...", as in struct zks_url. found_cb is called when a look-up has
 * ended. New addresses join the current round. */
struct zks_servers *zks_servers_open(const struct mu_host *host,
                                     const char *hosts,
                                     mu_cb found_cb,
                                     void *arg);
/* Look up the host names, except a name whose last look-up began less than a second
 * ago. */
void zks_servers_look_up(struct zks_servers *s);
/* Return true while a look-up is running. */
bool zks_servers_is_look_up_running(const struct zks_servers *s);
/* The number of known addresses. */
size_t zks_servers_count(const struct zks_servers *s);
void zks_servers_begin_round(struct zks_servers *s);
/* Get the next address of the round. Return false if all were tried. */
bool zks_servers_next(struct zks_servers *s, struct sockaddr_storage *out);
/* found_cb is not called any more. closed_cb is called when the running look-ups have
 * ended. */
void zks_servers_close(struct zks_servers *s, mu_cb closed_cb, void *arg);

#endif
