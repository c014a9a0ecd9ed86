/* The addresses of a URL's ZooKeeper servers.
 *
 * Host names are looked up in the background. If a name server does not answer, the known
 * addresses remain. All functions run on the loop thread. */
#ifndef ZK_SERVERS_H
#define ZK_SERVERS_H

#include <muster/host.h>

struct sockaddr_storage;
struct zks_servers;

/* hosts: "name:port,...", as in struct zks_url. found_cb is called when a look-up has
 * ended. */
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
/* This number changes whenever a look-up finds other addresses. */
uint64_t zks_servers_version(const struct zks_servers *s);
/* Return "address:port,..." in a random order, so that the clients spread over the
 * servers. If is_accepted() refuses an IPv4 address, it is offered as IPv6. If it refuses
 * ::1, and the server has no other address, 127.0.0.1 is offered. An address
 * that is still refused is left out. The caller frees the text. */
char *zks_servers_format(const struct zks_servers *s,
                         bool (*is_accepted)(const char *address),
                         size_t *out_count);
/* Return true if a server has the port of this address. The rest of the address may be
 * one that the server had earlier. */
bool zks_servers_have_port(const struct zks_servers *s,
                           const struct sockaddr_storage *address);
/* found_cb is not called any more. closed_cb is called when the running look-ups have
 * ended. */
void zks_servers_close(struct zks_servers *s, mu_cb closed_cb, void *arg);

#endif
