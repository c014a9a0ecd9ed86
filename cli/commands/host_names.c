/* See host_names.h. */
#include "cli/commands/host_names.h"

#include <ifaddrs.h>
#include <netdb.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/alloc.h"

enum { HOST_NAME_SIZE = 256 };

static void add(struct mu_strings *out, const char *name)
{
    for (size_t i = 0; i < out->count; i++) {
        if (strcmp(out->v[i], name) == 0) {
            return;
        }
    }
    mu_strings_add(out, name);
}

/* The full name comes first, because other hosts can use it everywhere. */
static void add_own_names(struct mu_strings *out)
{
    char name[HOST_NAME_SIZE] = "";
    if (gethostname(name, sizeof(name) - 1) < 0) {
        return;
    }
    const struct addrinfo hints = {.ai_flags = AI_CANONNAME, .ai_family = AF_UNSPEC};
    struct addrinfo *found = NULL;
    if (getaddrinfo(name, NULL, &hints, &found) == 0) {
        if (found->ai_canonname != NULL) {
            add(out, found->ai_canonname);
        }
        freeaddrinfo(found);
    }
    add(out, name);
}

static void add_addresses(struct mu_strings *out)
{
    struct ifaddrs *all = NULL;
    if (getifaddrs(&all) < 0) {
        return;
    }
    for (const struct ifaddrs *i = all; i != NULL; i = i->ifa_next) {
        int family = i->ifa_addr != NULL ? i->ifa_addr->sa_family : AF_UNSPEC;
        socklen_t size = family == AF_INET    ? sizeof(struct sockaddr_in)
                         : family == AF_INET6 ? sizeof(struct sockaddr_in6)
                                              : 0;
        char text[NI_MAXHOST];
        if (size != 0 &&
            getnameinfo(i->ifa_addr, size, text, sizeof(text), NULL, 0, NI_NUMERICHOST) ==
                0 &&
            strchr(text, '%') == NULL) { /* fe80::1%eth0 */
            add(out, text);
        }
    }
    freeifaddrs(all);
}

void cli_host_names(struct mu_strings *out)
{
    add_own_names(out);
    add(out, "localhost");
    add(out, "127.0.0.1");
    add(out, "::1");
    add_addresses(out);
}
