/* See address.h. */
#include "cli/host/address.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/alloc.h"
#include "cli/host/systemctl.h"
#include "cli/session.h"
#include "join/authority.h"
#include "join/secure_dir.h"
#include "os/beyond_posix.h"
#include "system/file.h"
#include "system/host_address.h"

/* ---- the links ---- */

enum place {
    PLACE_LINK,      /* this host has the address */
    PLACE_NEIGHBOUR, /* it is in the network of a link, so no router translates it */
    PLACE_AWAY,
};

static bool format(const struct sockaddr *a, char out[NI_MAXHOST])
{
    socklen_t size = a->sa_family == AF_INET ? sizeof(struct sockaddr_in)
                                             : sizeof(struct sockaddr_in6);
    return getnameinfo(a, size, out, NI_MAXHOST, NULL, 0, NI_NUMERICHOST) == 0;
}

static in_addr_t bits_of(const struct sockaddr *a)
{
    struct sockaddr_in in;
    memcpy(&in, a, sizeof(in));
    return in.sin_addr.s_addr;
}

static enum place place_of(const char *address)
{
    struct ifaddrs *all = NULL;
    struct in_addr wanted;
    bool is_v4 = inet_pton(AF_INET, address, &wanted) == 1;
    struct in6_addr v6;
    char usual[INET6_ADDRSTRLEN];
    if (inet_pton(AF_INET6, address, &v6) == 1) {
        address =
            inet_ntop(AF_INET6, &v6, usual, sizeof(usual)); /* one way to write it */
    }
    enum place place = PLACE_AWAY;
    if (os_addresses_get(&all) < 0) {
        return place;
    }
    for (const struct ifaddrs *i = all; i != NULL && place != PLACE_LINK;
         i = i->ifa_next) {
        char text[NI_MAXHOST];
        if (i->ifa_addr == NULL || !format(i->ifa_addr, text)) {
            continue;
        }
        if (strcmp(text, address) == 0) {
            place = PLACE_LINK;
        } else if (is_v4 && i->ifa_addr->sa_family == AF_INET &&
                   ((bits_of(i->ifa_addr) ^ wanted.s_addr) & bits_of(i->ifa_netmask)) ==
                       0) {
            place = PLACE_NEIGHBOUR;
        }
    }
    os_addresses_free(all);
    return place;
}

bool cli_address_is_ip(const char *text)
{
    struct in6_addr bytes;
    return inet_pton(AF_INET, text, &bytes) == 1 ||
           inet_pton(AF_INET6, text, &bytes) == 1;
}

bool cli_address_is_on_link(const char *address)
{
    return place_of(address) == PLACE_LINK;
}

static bool is_for_this_host_only(const char *address)
{
    return strncmp(address, "127.", 4) == 0 || address[strspn(address, "0.:")] == '\0' ||
           strcmp(address, "::1") == 0;
}

char *cli_address_towards(const char *host)
{
    const struct addrinfo hints = {.ai_family = AF_INET, .ai_socktype = SOCK_DGRAM};
    struct addrinfo *to = NULL;
    struct sockaddr_in own = {0};
    socklen_t size = sizeof(own);
    char text[NI_MAXHOST];
    if (getaddrinfo(host, "5050", &hints, &to) != 0) {
        return NULL;
    }
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    bool is_known = connect(fd, to->ai_addr, to->ai_addrlen) == 0 &&
                    getsockname(fd, (struct sockaddr *)&own, &size) == 0 &&
                    format((struct sockaddr *)&own, text) && !is_for_this_host_only(text);
    (void)close(fd); /* nothing was written */
    freeaddrinfo(to);
    return is_known ? mu_xstrdup(text) : NULL;
}

/* ---- what the host has now ---- */

/* The address in the file `address`, or NULL. The caller frees it. */
static char *read_record(const struct cli_local *h, bool *out_is_nat)
{
    mu_auto_free char *path = mu_xasprintf("%s/address", h->config);
    char *text = NULL;
    *out_is_nat = false;
    if (file_read_text(path, 4096, &text, NULL) == 0) {
        *out_is_nat = strstr(text, " nat") != NULL;
        text[strcspn(text, " \n")] = '\0';
    }
    return text;
}

static bool is_recorded_nat(const struct cli_local *h, const char *address)
{
    bool is_nat;
    mu_auto_free char *recorded = read_record(h, &is_nat);
    return recorded != NULL && is_nat && strcmp(recorded, address) == 0;
}

bool cli_address_is_own(const struct cli_local *h, const char *address)
{
    return cli_address_is_on_link(address) || is_recorded_nat(h, address);
}

static const char *flagged(const struct cli_local *h, enum cli_role role)
{
    return cli_local_flag(h, role, "advertise_ip", cli_local_ip(h, role, NULL));
}

char *cli_address_of(const struct cli_local *h, enum cli_role role)
{
    const char *address = flagged(h, role);
    return address != NULL ? mu_xstrdup(address) : host_address_find();
}

/* The address of an earlier command, unless the agent's flags have another one. */
static char *adopted(const struct cli_local *h)
{
    bool is_nat;
    mu_auto_free char *recorded = read_record(h, &is_nat);
    const char *agents = flagged(h, CLI_AGENT);
    return recorded != NULL && agents != NULL && strcmp(recorded, agents) == 0
               ? mu_steal(&recorded)
               : NULL;
}

char *cli_address_chosen(const struct cli_local *h)
{
    const char *address = cli_value(&h->s->args, CLI_ADDRESS);
    address = address != NULL ? address : flagged(h, CLI_MASTER);
    return address != NULL ? mu_xstrdup(address) : adopted(h);
}

bool cli_address_is_lost(const struct cli_local *h)
{
    mu_auto_free char *address = adopted(h);
    return address != NULL && !cli_address_is_own(h, address);
}

bool cli_address_is_certified(const struct cli_local *h, const char *name)
{
    mu_auto_free char *cert = NULL;
    return secure_dir_read(h->secure, "host.pem", &cert, NULL) == 0 &&
           authority_has_name(cert, name);
}

bool cli_address_needs_restart(enum cli_role role, const char *address)
{
    /* The files do not tell, because a command may have ended after it wrote them. */
    mu_auto_free char *pid = NULL;
    if (cli_unit_property(cli_local_unit(role), "MainPID", &pid, NULL) < 0 ||
        strcmp(pid, "0") == 0) {
        return false;
    }
    mu_auto_free char *flag = mu_xasprintf("--advertise_ip=%s", address);
    mu_auto_free char *path = mu_xasprintf("/proc/%s/cmdline", pid);
    const char *const argv[] = {"grep", "-qzxF", "--", flag, path, NULL};
    return cli_program_run(argv, NULL, NULL) < 0;
}

/* ---- a new address ---- */

void cli_address_check(struct cli_local *h, const char *address)
{
    const char *option = cli_value(&h->s->args, CLI_ADDRESS);
    bool is_asked = option != NULL && strcmp(option, address) == 0;
    struct in_addr v4;
    enum place place = place_of(address);
    bool may_be_nat = place == PLACE_AWAY && inet_pton(AF_INET, address, &v4) == 1 &&
                      ntohl(v4.s_addr) >> 28 < 0xe; /* no multicast and no broadcast */
    if (is_for_this_host_only(address) || (place != PLACE_LINK && !may_be_nat)) {
        cli_local_lack(h,
                       "%s is not an address of this host that other hosts can reach. "
                       "Name one with --address.",
                       address);
        return;
    }
    if (!is_asked && !cli_address_is_own(h, address)) {
        cli_local_lack(h,
                       "%s is not an address of this host. If 1:1 NAT forwards it here, "
                       "add --address=%s. Otherwise name the right one with --address.",
                       address, address);
        return;
    }
    /* Behind NAT, a service listens at the inner address. */
    for (enum cli_role r = CLI_MASTER; r <= CLI_AGENT && place == PLACE_LINK; r++) {
        const char *ip = cli_local_ip(h, r, address);
        if (strcmp(ip, address) != 0 && (is_asked || r == CLI_MASTER)) {
            cli_local_lack(h, "%s listens only at %s, and not at %s. Change its flag ip.",
                           cli_local_unit(r), ip, address);
        }
    }
}

static int record(const struct cli_local *h, const char *address, struct mu_error *err)
{
    bool was_nat;
    bool is_nat = !cli_address_is_on_link(address);
    mu_auto_free char *old = read_record(h, &was_nat);
    bool is_same = old != NULL && strcmp(old, address) == 0;
    if (old != NULL && was_nat && !(is_same && is_nat)) {
        /* Another host may get that address. The route is missing if no service has
         * started since the boot. */
        const char *const argv[] = {"ip", "route", "del", "local",
                                    old,  "dev",   "lo",  NULL};
        (void)!cli_program_run(argv, NULL, NULL);
    }
    if (is_nat && !(is_same && was_nat)) {
        cli_hint(h->s,
                 "%s is on no link of this host, so Muster takes it for the outer "
                 "address of 1:1 NAT.",
                 address);
    }
    mu_auto_free char *path = mu_xasprintf("%s/address", h->config);
    mu_auto_free char *text = mu_xasprintf("%s%s\n", address, is_nat ? " nat" : "");
    return file_write_text(path, text, 0644, err);
}

int cli_address_adopt(struct cli_local *h,
                      enum cli_role role,
                      const char *address,
                      struct mu_error *err)
{
    MU_PRE(cli_address_is_ip(address));
    int status = file_prepare_dir(h->config, err);
    if (status == 0 && cli_local_has(h, "ca.key") && cli_local_has(h, "host.pem") &&
        !cli_address_is_certified(h, address)) {
        status = secure_dir_add_name(h->secure, address, err);
    }
    status = status < 0 ? status : record(h, address, err);
    for (enum cli_role r = role; r <= CLI_AGENT && status == 0; r++) {
        status =
            secure_dir_set_flag(h->config, r == CLI_MASTER, "advertise_ip", address, err);
    }
    return status;
}
