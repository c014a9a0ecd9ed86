/* The settings of a task's resolver if the task has a name_server (<muster/task.h>). Any
 * thread may call these functions. The caller releases *out with plug_dns_release(). */
#ifndef PLUG_TASK_DNS_H
#define PLUG_TASK_DNS_H

#include "containers/codec_dns.h"

/* Combine name_server and search_domains, which may be NULL, with the domains and options
 * of the host. Reads /etc/resolv.conf. Returns the number of domains that are left out,
 * because the search list would be too long for musl. */
size_t plug_task_dns(const char *server, const char *search, struct mu_dns *out);
/* The same without I/O, for a host with this resolv.conf and this name. */
size_t plug_task_dns_merge(const char *server,
                           const char *search,
                           const char *host_conf,
                           const char *hostname,
                           struct mu_dns *out);

#endif
