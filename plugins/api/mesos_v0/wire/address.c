/* See address.h. */
#include "wire/address.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "base/parse.h"

static bool is_name(const char *name, size_t len)
{
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                  "0123456789-_.()";
    /* The name is a segment of a path, where "." and ".." have a meaning. */
    return len > 0 && len < V0_NAME_MAX && name[0] != '.' && strspn(name, allowed) >= len;
}

/* Write the shortest form of an IP address, which may be in brackets. */
static bool format_ip(const char *ip, size_t len, char out[V0_IP_MAX])
{
    char text[V0_IP_MAX];
    struct in6_addr bytes;
    if (len >= 2 && ip[0] == '[' && ip[len - 1] == ']') {
        ip++;
        len -= 2;
    }
    if (len >= sizeof(text)) {
        return false;
    }
    memcpy(text, ip, len);
    text[len] = '\0';
    if (inet_pton(AF_INET, text, &bytes) == 1) {
        return inet_ntop(AF_INET, &bytes, out, V0_IP_MAX) != NULL;
    }
    if (inet_pton(AF_INET6, text, &bytes) != 1) {
        return false;
    }
    /* A dual-stack socket reports an IPv4 peer as ::ffff:10.0.0.7. */
    return IN6_IS_ADDR_V4MAPPED(&bytes)
               ? inet_ntop(AF_INET, &bytes.s6_addr[12], out, V0_IP_MAX) != NULL
               : inet_ntop(AF_INET6, &bytes, out, V0_IP_MAX) != NULL;
}

static int fill(const char *name,
                size_t name_len,
                const char *ip,
                size_t ip_len,
                uint64_t port,
                struct v0_address *out,
                struct mu_error *err)
{
    struct v0_address a = {0};
    if (!is_name(name, name_len)) {
        return mu_fail(err, MU_E_INVALID,
                       "the name before '@' must have 1 to %d letters, digits and "
                       "characters of '-_.()'",
                       V0_NAME_MAX - 1);
    }
    if (!format_ip(ip, ip_len, a.ip)) {
        return mu_fail(err, MU_E_INVALID,
                       "the host '%.*s' is not an IP address: set LIBPROCESS_IP",
                       (int)(ip_len < 100 ? ip_len : 100), ip);
    }
    if (port == 0 || port > UINT16_MAX) {
        return mu_fail(err, MU_E_INVALID, "the port must be a number from 1 to 65535");
    }
    memcpy(a.name, name, name_len);
    a.port = (uint16_t)port;
    (void)snprintf(a.endpoint, sizeof(a.endpoint),
                   strchr(a.ip, ':') != NULL ? "[%s]:%u" : "%s:%u", a.ip,
                   (unsigned)a.port);
    (void)snprintf(a.text, sizeof(a.text), "%s@%s", a.name, a.endpoint);
    *out = a;
    return 0;
}

int v0_address_parse(const char *text, struct v0_address *out, struct mu_error *err)
{
    const char *at = strchr(text, '@');
    const char *colon = at != NULL ? strrchr(at, ':') : NULL;
    uint64_t port = 0;
    if (colon == NULL || mu_parse_u64(colon + 1, &port, NULL) < 0) {
        return mu_fail(err, MU_E_INVALID, "'%.200s' is not an address such as %s", text,
                       "name@10.0.0.7:5051");
    }
    return fill(text, (size_t)(at - text), at + 1, (size_t)(colon - at - 1), port, out,
                err);
}

int v0_address_make(const char *name,
                    const char *ip,
                    uint32_t port,
                    struct v0_address *out,
                    struct mu_error *err)
{
    return fill(name, strlen(name), ip, strlen(ip), port, out, err);
}

void v0_ip_of(const char *endpoint, char out[V0_IP_MAX])
{
    const char *colon = strrchr(endpoint, ':');
    if (colon == NULL || !format_ip(endpoint, (size_t)(colon - endpoint), out)) {
        out[0] = '\0';
    }
}
