/* See floating_mark.h. */
#include "system/floating_mark.h"

#include <netinet/in.h>
#include <stdio.h>
#include <string.h>

/* getifaddrs() does not tell the flags of an address. */
static bool is_marked_in_ipv6(const struct in6_addr *ip)
{
    const unsigned mark = 0x20 | 0x80; /* Linux's IFA_F_DEPRECATED and IFA_F_PERMANENT */
    char wanted[33], found[33];
    for (size_t i = 0; i < sizeof(ip->s6_addr); i++) {
        (void)snprintf(wanted + 2 * i, 3, "%02x", ip->s6_addr[i]);
    }
    FILE *list = fopen("/proc/net/if_inet6", "re");
    if (list == NULL) {
        return false;
    }
    bool is_marked = false;
    unsigned bits, flags;
    /* NOLINTNEXTLINE(cert-err34-c): the kernel writes this file, so every number fits */
    while (fscanf(list, "%32s %*x %x %*x %x %*s", found, &bits, &flags) == 3) {
        is_marked |= strcmp(found, wanted) == 0 && bits == 128 && (flags & mark) == mark;
    }
    (void)fclose(list); /* nothing was written */
    return is_marked;
}

bool floating_is_marked(const struct ifaddrs *a)
{
    if (a->ifa_addr == NULL || a->ifa_addr->sa_family != AF_INET6) {
        return strcmp(a->ifa_name, FLOATING_LABEL) == 0;
    }
    struct sockaddr_in6 at;
    memcpy(&at, a->ifa_addr, sizeof(at));
    return !IN6_IS_ADDR_LINKLOCAL(&at.sin6_addr) && is_marked_in_ipv6(&at.sin6_addr);
}
