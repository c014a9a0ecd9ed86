#include "name_files.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <limits.h>

#include "containers/docker/text.h"
#include "containers/task_network.h"
#include "kit/files.h"
#include "network/resolvers.h"

#define HOST_GATEWAY "host-gateway"

enum { HOST_FILE_MAX = 1 << 20 };

static bool is_ip_address(const char *text)
{
    struct in6_addr address;
    return inet_pton(AF_INET, text, &address) == 1 ||
           inet_pton(AF_INET6, text, &address) == 1;
}

static bool is_one_word(const char *text)
{
    return text == NULL || strpbrk(text, " \t\r\n#") == NULL;
}

/* An entry is "NAME:ADDRESS" or "NAME=ADDRESS", and the address may be in brackets. */
static char *address_of_entry(const char *entry)
{
    const char *address = entry + strcspn(entry, ":=");
    address += *address != '\0';
    size_t len = strlen(address);
    bool has_brackets = len > 2 && address[0] == '[' && address[len - 1] == ']';
    return has_brackets ? plug_copy(address + 1, len - 2) : plug_strdup(address);
}

int nat_name_files_check(const struct mu_container_description *d, struct mu_error *err)
{
    const char *const names[] = {d->host_name, d->domain_name};
    for (size_t i = 0; i < PLUG_COUNT_OF(names); i++) {
        if (names[i] != NULL &&
            (!is_one_word(names[i]) || strlen(names[i]) > HOST_NAME_MAX)) {
            return mu_fail(err, MU_E_INVALID, "'%s' is not a host name or domain",
                           names[i]);
        }
    }
    for (size_t i = 0; i < d->extra_hosts.count; i++) {
        const char *entry = d->extra_hosts.v[i];
        mu_auto_free char *address = address_of_entry(entry);
        if (!is_one_word(entry) ||
            (!is_ip_address(address) && !dkr_equal(address, HOST_GATEWAY))) {
            return mu_fail(err, MU_E_INVALID, "the extra host '%s' is not NAME:ADDRESS",
                           entry);
        }
    }
    for (size_t i = 0; i < d->dns_servers.count; i++) {
        if (!is_ip_address(d->dns_servers.v[i])) {
            return mu_fail(err, MU_E_INVALID, "the name server '%s' is not an IP address",
                           d->dns_servers.v[i]);
        }
    }
    return 0;
}

static void put_file_of_host(const char *path, struct mu_buf *out)
{
    mu_auto_free char *text = plug_alloc(HOST_FILE_MAX);
    /* If the host works without the file, the container does too. */
    long len = plug_read_file(AT_FDCWD, path, text, HOST_FILE_MAX);
    if (len > 0) {
        (void)mu_buf_printf(out, "%s%s", text, text[len - 1] == '\n' ? "" : "\n");
    }
}

char *nat_name_files_hosts(const struct mu_container_description *d,
                           const char *address,
                           const char *gateway)
{
    MU_AUTO_BUF(text, SIZE_MAX);
    if (dkr_equal(d->network, "host")) {
        put_file_of_host("/etc/hosts", &text);
    } else {
        (void)mu_buf_puts(&text, "127.0.0.1\tlocalhost\n"
                                 "::1\tlocalhost ip6-localhost ip6-loopback\n"
                                 "fe00::0\tip6-localnet\nff00::0\tip6-mcastprefix\n"
                                 "ff02::1\tip6-allnodes\nff02::2\tip6-allrouters\n");
    }
    for (size_t i = 0; i < d->extra_hosts.count; i++) {
        const char *entry = d->extra_hosts.v[i];
        mu_auto_free char *given = address_of_entry(entry);
        const char *of_host = gateway[0] != '\0' ? gateway : "127.0.0.1";
        (void)mu_buf_printf(&text, "%s\t%.*s\n",
                            dkr_equal(given, HOST_GATEWAY) ? of_host : given,
                            (int)strcspn(entry, ":="), entry);
    }
    const char *name = d->host_name;
    if (address[0] != '\0' && name != NULL && name[0] != '\0') {
        bool has_domain = d->domain_name != NULL && d->domain_name[0] != '\0';
        mu_auto_free char *full =
            has_domain ? plug_format("%s.%s", name, d->domain_name) : plug_strdup(name);
        (void)mu_buf_printf(&text, "%s\t%s", address, full);
        if (strchr(full, '.') != NULL) {
            (void)mu_buf_printf(&text, " %.*s", (int)strcspn(full, "."), full);
        }
        (void)mu_buf_putc(&text, '\n');
    }
    return mu_buf_take(&text);
}

/* Write the words behind their keyword. Without words, copy the host's lines. */
static void put_setting(const char *keyword,
                        const struct mu_strings *words,
                        const char *of_host,
                        struct mu_buf *out)
{
    bool has_own_lines = dkr_equal(keyword, "nameserver");
    for (size_t i = 0; i < words->count; i++) {
        (void)mu_buf_printf(out, "%s %s%s", i == 0 || has_own_lines ? keyword : "",
                            words->v[i],
                            i + 1 == words->count || has_own_lines ? "\n" : "");
    }
    for (const char *line = of_host; words->count == 0 && *line != '\0';) {
        size_t len = strcspn(line, "\n");
        if (dkr_starts_with(line, keyword)) {
            (void)mu_buf_printf(out, "%.*s\n", (int)len, line);
        }
        line += len + (line[len] == '\n');
    }
}

char *nat_name_files_resolvers(const struct mu_container_description *d, bool is_private)
{
    MU_AUTO_BUF(text, SIZE_MAX);
    MU_AUTO_BUF(of_host, SIZE_MAX);
    if (is_private) {
        (void)mu_buf_puts(&of_host, "nameserver " PLUG_LOOPBACK_RESOLVER "\n");
    } else if (dkr_equal(d->network, "host")) {
        put_file_of_host("/etc/resolv.conf", &of_host);
    } else {
        /* Without a server that the container can reach, the file names none. */
        (void)nat_resolvers_write(NULL, "", NULL, &of_host);
    }
    put_setting("search", &d->dns_search, mu_buf_str(&of_host), &text);
    put_setting("options", &d->dns_options, mu_buf_str(&of_host), &text);
    put_setting("nameserver", &d->dns_servers, mu_buf_str(&of_host), &text);
    return mu_buf_take(&text);
}
