/* Networks of clients, such as 10.0.0.0/8, 2001:db8::/32 or a single address. A text that
 * passes is safe in a proxy's configuration. No I/O. */
#ifndef PLUG_TRAFFIC_NETWORKS_H
#define PLUG_TRAFFIC_NETWORKS_H

#include <arpa/inet.h>
#include <stdbool.h>
#include <string.h>

enum { PLUG_NETWORKS_MAX = 32 }; /* in one `allowFrom` */

struct plug_network {
    unsigned char bytes[16];
    size_t bits;
    bool is_v6;
};

/* Refuses bits behind the prefix, because 10.1.2.3/2 is more likely a slip than a wish.
 * Also refuses IPv4 in the form of IPv6, which no client would match. */
static inline bool plug_network_parse(const char *text, struct plug_network *out)
{
    char ip[INET6_ADDRSTRLEN] = "";
    size_t len = strcspn(text, "/");
    memcpy(ip, text, len < sizeof(ip) ? len : 0);
    *out = (struct plug_network){.is_v6 = strchr(ip, ':') != NULL};
    size_t all = out->bits = out->is_v6 ? 128 : 32;
    bool is_good = inet_pton(out->is_v6 ? AF_INET6 : AF_INET, ip, out->bytes) == 1 &&
                   memcmp(out->bytes, "\0\0\0\0\0\0\0\0\0\0\xff\xff", 12) != 0;
    if (text[len] == '/') {
        const char *digits = text + len + 1;
        size_t count = strspn(digits, "0123456789");
        out->bits = 0;
        for (size_t i = 0; i < count && i < 3; i++) {
            out->bits = out->bits * 10 + (size_t)(digits[i] - '0');
        }
        is_good &= count >= 1 && count <= 3 && digits[count] == '\0' && out->bits <= all;
    }
    for (size_t bit = out->bits; is_good && bit < all; bit++) {
        is_good = (out->bytes[bit / 8] & (0x80 >> bit % 8)) == 0;
    }
    return is_good;
}

static inline bool plug_is_network(const char *text)
{
    struct plug_network unused;
    return plug_network_parse(text, &unused);
}

#endif
