/* See own_machine.h. */
#include "process/own_machine.h"

#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include <muster/kind/api.h>

#include "base/alloc.h"
#include "flags/defaults.h"
#include "process/roles.h"
#include "system/host_address.h"

#define REFUSAL "this daemon has no passwords, so it serves only its own machine, but "

static bool is_own_ip(const char *ip)
{
    return host_address_is_loopback(ip) || host_address_is_local(ip);
}

static bool is_system_name(const char *name)
{
    char own[256] = "";
    return gethostname(own, sizeof(own) - 1) == 0 && strcasecmp(own, name) == 0;
}

/* `host` is a name or an address. A name that cannot be resolved is another machine's. */
static bool is_own_host(const char *host)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *found = NULL;
    if (is_system_name(host)) {
        return true;
    }
    if (getaddrinfo(host, NULL, &hints, &found) != 0) {
        return false;
    }
    bool is_own = true;
    for (const struct addrinfo *a = found; a != NULL && is_own; a = a->ai_next) {
        char ip[NI_MAXHOST];
        is_own = getnameinfo(a->ai_addr, a->ai_addrlen, ip, sizeof(ip), NULL, 0,
                             NI_NUMERICHOST) == 0 &&
                 is_own_ip(ip);
    }
    freeaddrinfo(found);
    return is_own;
}

/* `at` begins with HOST or [HOST]. The caller frees the result. */
static char *host_at(const char *at)
{
    return at[0] == '[' ? mu_xstrndup(at + 1, strcspn(at + 1, "]"))
                        : mu_xstrndup(at, strcspn(at, ":,/"));
}

/* Return the next server of "HOST:PORT,HOST:PORT/PATH", or NULL. */
static const char *next_server(const char *at)
{
    at += strcspn(at, ",/");
    return *at == ',' ? at + 1 : NULL;
}

/* `text` is a list of servers, or a URL with such a list. */
static void check_servers(const char *flag, const char *text, struct mu_buf *errors)
{
    const char *scheme_end = text != NULL ? strstr(text, "://") : NULL;
    const char *at = scheme_end != NULL ? scheme_end + 3 : text;
    const char *secret_end = at != NULL ? memrchr(at, '@', strcspn(at, "/")) : NULL;
    for (at = secret_end != NULL ? secret_end + 1 : at; at != NULL;
         at = next_server(at)) {
        mu_auto_free char *host = host_at(at);
        if (!is_own_host(host)) {
            (void)mu_buf_printf(
                errors,
                REFUSAL "--%s names '%s', which is not this machine. " OWN_MACHINE_WAYS
                        "\n",
                flag, host);
            return;
        }
    }
}

static void check_addresses(const struct flags *all, struct mu_buf *errors)
{
    static const char *const listened[] = {"ip", "http_address", "https_address"};
    for (size_t i = 0; i < MU_COUNT_OF(listened); i++) {
        const char *ip = flags_text(all, listened[i]);
        if (ip != NULL && host_address_is_any(ip)) {
            (void)mu_buf_printf(
                errors,
                REFUSAL
                "--%s=%s asks for all networks. Remove that flag. " OWN_MACHINE_WAYS "\n",
                listened[i], ip);
        }
    }
    const char *advertised = flags_text(all, "advertise_ip");
    if (advertised != NULL && !is_own_ip(advertised)) {
        (void)mu_buf_printf(
            errors,
            REFUSAL
            "--advertise_ip names '%s', which is not this machine. " OWN_MACHINE_WAYS
            "\n",
            advertised);
    }
}

/* A master without --ip listens only on loopback, even if its agent knows it by the
 * host's name or address. */
static void add_loopback(char **masters)
{
    MU_AUTO_BUF(list, 65536);
    (void)mu_buf_puts(&list, *masters);
    for (const char *at = *masters; at != NULL; at = next_server(at)) {
        mu_auto_free char *host = host_at(at);
        mu_auto_free char *server = mu_xstrndup(at, strcspn(at, ","));
        if (!host_address_is_loopback(host) && strcmp(host, "localhost") != 0) {
            (void)mu_buf_printf(&list, ",127.0.0.1%s", strrchr(server, ':'));
        }
    }
    mu_text_set(masters, mu_buf_str(&list));
}

int own_machine_check_flags(const struct flags *all,
                            struct options *o,
                            struct mu_buf *errors)
{
    if (!o->serves_own_machine) {
        return 0;
    }
    const size_t before = errors->len;
    const char *service = plugin_defaults.service.flag;
    check_addresses(all, errors);
    check_servers(service, mu_flags_string(o->flags, service), errors);
    check_servers("master", o->master, errors);
    /* For the other daemons, such a URL has become the value of the service's flag. */
    if (o->command == OPTIONS_SCHEDULER) {
        check_servers("master", options_master_url(o->flags), errors);
    }
    struct mu_flag_value_row peers = {0};
    (void)flags_value(all, plugin_defaults.peers_flag,
                      &peers); /* no such flag: no items */
    for (size_t i = 0; i < peers.item_count && errors->len == before; i++) {
        check_servers(plugin_defaults.peers_flag, peers.items[i], errors);
    }
    if (o->master != NULL) {
        add_loopback(&o->master);
    }
    return errors->len == before ? 0 : MU_E_INVALID;
}

bool own_machine_accepts(struct runtime *rt,
                         const char *role,
                         const char *hostname,
                         const char *ip)
{
    if (!rt->options->serves_own_machine || ip == NULL || is_own_ip(ip)) {
        return true;
    }
    /* This machine may have had another address, for example from DHCP. */
    if (hostname != NULL &&
        (is_system_name(hostname) || strcmp(hostname, rt->options->hostname) == 0)) {
        return true;
    }
    mu_auto_free char *text =
        mu_xasprintf(REFUSAL "%s is on another one: %s (%s). " OWN_MACHINE_WAYS, role,
                     hostname != NULL ? hostname : ip, ip);
    rt->request_stop(rt, 1, text);
    return false;
}
