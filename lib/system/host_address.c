/* See host_address.h. */
#include "system/host_address.h"

#include <arpa/inet.h>
#include <net/if.h>
#include <net/route.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "os/beyond_posix.h"
#include "system/file.h"
#include "system/floating_mark.h"

#define ROUTES_MAX (1024u * 1024)

/* Find the interface of the default route. Of several such routes, the kernel prefers the
 * one with the lowest metric. The columns are: Iface Destination Gateway Flags RefCnt Use
 * Metric Mask ... */
static bool default_interface(const char *routes, char out_name[IF_NAMESIZE])
{
    unsigned best = 0;
    bool is_found = false;
    for (const char *line = routes; *line != '\0';) {
        char name[IF_NAMESIZE];
        unsigned destination, flags, metric, mask;
        /* The kernel writes this file, so every number fits.
         * NOLINTNEXTLINE(cert-err34-c) */
        int read = sscanf(line, "%15s %x %*x %x %*d %*u %u %x", name, &destination,
                          &flags, &metric, &mask);
        bool is_default = read == 5 && destination == 0 && mask == 0 &&
                          (flags & RTF_UP) != 0 && (flags & RTF_REJECT) == 0;
        if (is_default && (!is_found || metric < best)) {
            memcpy(out_name, name, sizeof(name));
            best = metric;
            is_found = true;
        }
        line += strcspn(line, "\n");
        line += *line == '\n';
    }
    return is_found;
}

/* Docker, Podman, libvirt, LXC and Kubernetes give such names to the interfaces of their
 * networks. Other hosts cannot reach the addresses in these networks. */
static bool is_inner_network(const char *name)
{
    static const char *const prefixes[] = {"docker", "br-",    "podman", "virbr",
                                           "lxc",    "lxdbr",  "veth",   "cni",
                                           "cali",   "flannel"};
    for (size_t i = 0; i < MU_COUNT_OF(prefixes); i++) {
        if (strncmp(name, prefixes[i], strlen(prefixes[i])) == 0) {
            return true;
        }
    }
    return false;
}

const char *host_address_pick(const char *routes,
                              const struct host_interface *interfaces,
                              size_t count)
{
    char name[IF_NAMESIZE];
    if (default_interface(routes, name)) {
        for (size_t i = 0; i < count; i++) {
            if (strcmp(interfaces[i].name, name) == 0) {
                return interfaces[i].ip;
            }
        }
    }
    for (size_t i = 0; i < count; i++) {
        if (!is_inner_network(interfaces[i].name)) {
            return interfaces[i].ip;
        }
    }
    /* All addresses belong to inner networks, but one of them is better than none. */
    return count > 0 ? interfaces[0].ip : NULL;
}

/* The command line links this file, and has no libuv. */
static bool format_address(const struct sockaddr *a, char *out, socklen_t size)
{
    if (a == NULL || (a->sa_family != AF_INET && a->sa_family != AF_INET6)) {
        return false;
    }
    const struct sockaddr_in *v4 = (const void *)a;
    const struct sockaddr_in6 *v6 = (const void *)a;
    const void *bytes = a->sa_family == AF_INET ? (const void *)&v4->sin_addr
                                                : (const void *)&v6->sin6_addr;
    return inet_ntop(a->sa_family, bytes, out, size) != NULL;
}

static bool is_candidate(const struct ifaddrs *i)
{
    const unsigned working = IFF_UP | IFF_RUNNING;
    return (i->ifa_flags & (working | IFF_LOOPBACK)) == working && i->ifa_addr != NULL &&
           i->ifa_addr->sa_family == AF_INET && strcmp(i->ifa_name, FLOATING_LABEL) != 0;
}

char *host_address_find(void)
{
    struct ifaddrs *all = NULL;
    if (os_addresses_get(&all) < 0) {
        return mu_xstrdup("127.0.0.1");
    }
    size_t count = 0;
    for (const struct ifaddrs *i = all; i != NULL; i = i->ifa_next) {
        count++;
    }
    struct host_interface *interfaces = mu_xcalloc(count + 1, sizeof(*interfaces));
    char(*ips)[INET_ADDRSTRLEN] = mu_xcalloc(count + 1, sizeof(*ips));
    size_t used = 0;
    for (const struct ifaddrs *i = all; i != NULL; i = i->ifa_next) {
        if (is_candidate(i) &&
            format_address(i->ifa_addr, ips[used], sizeof(ips[used]))) {
            interfaces[used] = (struct host_interface){i->ifa_name, ips[used]};
            used++;
        }
    }
    mu_auto_free char *routes = NULL;
    /* If the file cannot be read, assume that there is no default route. */
    struct mu_error err;
    int status = file_read_text("/proc/net/route", ROUTES_MAX, &routes, &err);
    const char *ip = host_address_pick(status < 0 ? "" : routes, interfaces, used);
    char *out = mu_xstrdup(ip != NULL ? ip : "127.0.0.1");
    os_addresses_free(all);
    free(interfaces);
    free(ips);
    return out;
}

bool host_address_is_local(const char *ip)
{
    struct ifaddrs *all = NULL;
    if (os_addresses_get(&all) < 0) {
        return false;
    }
    bool is_found = false;
    for (const struct ifaddrs *i = all; i != NULL && !is_found; i = i->ifa_next) {
        char text[INET6_ADDRSTRLEN];
        is_found =
            format_address(i->ifa_addr, text, sizeof(text)) && strcmp(text, ip) == 0;
    }
    os_addresses_free(all);
    return is_found;
}

bool host_address_is_loopback(const char *ip)
{
    struct in_addr v4;
    return (inet_pton(AF_INET, ip, &v4) == 1 && strncmp(ip, "127.", 4) == 0) ||
           strcmp(ip, "::1") == 0;
}

bool host_address_is_any(const char *ip)
{
    return strcmp(ip, "0.0.0.0") == 0 || strcmp(ip, "::") == 0;
}
