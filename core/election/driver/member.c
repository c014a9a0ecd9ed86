/* See member.h. */
#include "election/driver/member.h"

#include <stdio.h>
#include <string.h>

#include "domain/texts.h"

void member_address(const struct mu_member *m, char out[MEMBER_ADDRESS_MAX])
{
    /* The IP address works even if the hostname cannot be resolved. */
    const char *host = m->ip != NULL && m->ip[0] != '\0' ? m->ip : m->hostname;
    host = host == NULL ? "" : host;
    bool is_ip6 = strchr(host, ':') != NULL;
    (void)snprintf(out, MEMBER_ADDRESS_MAX, is_ip6 ? "[%.255s]:%u" : "%.255s:%u", host,
                   (unsigned)m->port);
}

bool member_is_same(const struct mu_member *a, const struct mu_member *b)
{
    /* The znode is not compared, because a master gets a new one each time that it stands
     * for election. */
    return texts_equal(a->id, b->id) && texts_equal(a->hostname, b->hostname) &&
           texts_equal(a->ip, b->ip) && a->port == b->port && a->app_port == b->app_port;
}
