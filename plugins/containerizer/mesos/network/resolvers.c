#include "resolvers.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "containers/codec_dns.h"
#include "containers/task_dns.h"
#include "kit/alloc.h"
#include "kit/files.h"

enum { RESOLV_CONF_MAX = 32 * 1024 };

/* The C library takes an address of zeros for the loopback too. */
static bool is_own_host(const char *text)
{
    struct in_addr v4;
    struct in6_addr v6;
    if (inet_aton(text, &v4) != 0) {
        return ntohl(v4.s_addr) >> 24 == IN_LOOPBACKNET || v4.s_addr == 0;
    }
    return inet_pton(AF_INET6, text, &v6) == 1 &&
           (IN6_IS_ADDR_LOOPBACK(&v6) || IN6_IS_ADDR_UNSPECIFIED(&v6) ||
            (IN6_IS_ADDR_V4MAPPED(&v6) && v6.s6_addr[12] == IN_LOOPBACKNET));
}

bool nat_resolvers_filter(const char *text, struct mu_buf *out)
{
    bool has_server = false;
    while (*text != '\0') {
        size_t len = strcspn(text, "\n");
        char address[64];
        bool is_server = sscanf(text, "nameserver%*[ \t]%63[^ \t\r\n#;%]", address) == 1;
        if (!is_server || !is_own_host(address)) {
            (void)mu_buf_printf(out, "%.*s\n", (int)len, text);
            has_server = has_server || is_server;
        }
        text += len + (text[len] == '\n');
    }
    return has_server;
}

static bool filter_file(const char *path, struct mu_buf *out)
{
    char *text = plug_alloc(RESOLV_CONF_MAX);
    bool has_server = plug_read_file(AT_FDCWD, path, text, RESOLV_CONF_MAX) > 0 &&
                      nat_resolvers_filter(text, out);
    free(text);
    return has_server;
}

static bool put_host_resolvers(struct mu_buf *out)
{
    /* A cache on the host's loopback lists the servers that it asks in one of the later
     * files. */
    static const char *const paths[] = {
        "/etc/resolv.conf", "/run/systemd/resolve/resolv.conf",
        "/run/NetworkManager/no-stub-resolv.conf", "/run/dnsmasq/resolv.conf"};
    for (size_t i = 0; i < PLUG_COUNT_OF(paths); i++) {
        if (filter_file(paths[i], out)) {
            return true;
        }
        mu_buf_clear(out);
    }
    return filter_file(paths[0], out);
}

static void put_list(struct mu_buf *out, const char *first, const struct mu_strings *list)
{
    for (size_t i = 0; i < list->count; i++) {
        (void)mu_buf_printf(out, "%s %s%s", i == 0 ? first : "", list->v[i],
                            i + 1 == list->count ? "\n" : "");
    }
}

/* Write the settings, and release them. */
static void put_settings(struct mu_dns *dns, struct mu_buf *out)
{
    put_list(out, "search", &dns->search);
    put_list(out, "options", &dns->options);
    for (size_t i = 0; i < dns->nameservers.count; i++) {
        (void)mu_buf_printf(out, "nameserver %s\n", dns->nameservers.v[i]);
    }
    plug_dns_release(dns);
}

char *nat_resolvers_of_task(const struct mu_task_info *task)
{
    if (task->name_server == NULL) {
        return NULL;
    }
    struct mu_dns dns;
    struct mu_buf text;
    mu_buf_init(&text, SIZE_MAX);
    plug_task_dns(task->name_server, task->search_domains, &dns);
    put_settings(&dns, &text);
    return mu_buf_take(&text);
}

bool nat_resolvers_write(const char *flag,
                         const char *network,
                         const char *of_task,
                         struct mu_buf *out)
{
    struct mu_dns dns;
    if (plug_dns_find(flag, PLUG_DNS_CNI, network, &dns)) {
        put_settings(&dns, out);
        return true;
    }
    return of_task != NULL ? mu_buf_puts(out, of_task) == 0 : put_host_resolvers(out);
}
