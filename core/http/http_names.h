/* Decides whether an outside attacker could control a host name.
 *
 * After a browser has loaded a page from a site, the owner of the site can point the
 * site's name at 127.0.0.1 or at a master (DNS rebinding). For the browser, this server
 * is then the same site as the page. Only the host name in the request reveals the
 * attack. So a page may send changes only if no attacker can control the page's host
 * name. */
#ifndef MU_HTTP_HTTP_NAMES_H
#define MU_HTTP_HTTP_NAMES_H

#include <stdbool.h>
#include <stddef.h>

/* authority is HOST or HOST:PORT, of len bytes. hostname is the name of this process'
 * host, or NULL. These names are ours: IP addresses, names without a dot, names that do
 * not exist in the public DNS (localhost, *.internal ...), the host's own name, and all
 * names in the same registered domain as the host. For example, muster.example.org is
 * ours if the host is m1.example.org. */
bool http_name_is_ours(const char *authority, size_t len, const char *hostname);

#endif
