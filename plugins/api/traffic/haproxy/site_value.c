/* See site_value.h. */
#include "site_value.h"

#include <inttypes.h>

#include <muster/buf.h>

#include "kit/alloc.h"
#include "services/traffic/networks.h"

enum { SITE_VALUE_MAX = 12 * 1024 }; /* a network takes at most 8 times 34 bytes */

/* Write how the network's addresses begin in hex digits, behind x for IPv4 or y for
 * IPv6. A prefix that ends inside a digit has up to eight such beginnings. */
static void put_beginnings(struct mu_buf *out, const struct plug_network *n)
{
    size_t digits = (n->bits + 3) / 4;
    for (unsigned low = 0; low < 1u << (digits * 4 - n->bits); low++) {
        (void)mu_buf_putc(out, n->is_v6 ? 'y' : 'x');
        for (size_t i = 0; i < digits; i++) {
            unsigned digit = i % 2 == 0 ? n->bytes[i / 2] / 16u : n->bytes[i / 2] % 16u;
            (void)mu_buf_printf(out, "%X", i + 1 == digits ? digit | low : digit);
        }
        (void)mu_buf_putc(out, '_');
    }
}

char *hap_site_value(const struct svc_port *port, const struct svc_door *d)
{
    bool is_strict = d->kind == SVC_ROUTE && svc_has_guarded_route(port);
    const char *path = d->path != NULL ? d->path : "-";
    if (!is_strict && !svc_door_is_guarded(d) && d->redirect_to == NULL &&
        !d->strips_path && d->timeout_s == 0) {
        return NULL;
    }
    MU_AUTO_BUF(text, SITE_VALUE_MAX);
    (void)mu_buf_puts(&text, d->allowed.count > 0 ? HAP_SITE "_" : HAP_SITE "-");
    for (size_t i = 0; i < d->allowed.count; i++) {
        struct plug_network n;
        if (plug_network_parse(d->allowed.v[i], &n)) {
            put_beginnings(&text, &n);
        }
    }
    (void)mu_buf_printf(&text, ":%s:%s:", d->redirect_to != NULL ? d->redirect_to : "-",
                        d->strips_path ? path : "-");
    (void)(d->timeout_s != 0 ? mu_buf_printf(&text, "%" PRIu32 "000:", d->timeout_s)
                             : mu_buf_puts(&text, "-:"));
    /* With the length, no two routes that a request could match have the same value. */
    bool has_capitals = strpbrk(path, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") != NULL;
    (void)(is_strict ? mu_buf_printf(&text, "%s%zu:", has_capitals ? "mixed" : "lower",
                                     strlen(path))
                     : mu_buf_puts(&text, "-:"));
    if (d->credentials != NULL) {
        (void)mu_buf_printf(&text, HAP_AUTH "%s:", d->credentials);
    }
    return mu_buf_take(&text);
}

bool hap_site_is_guarded(const char *value)
{
    return value != NULL && (strncmp(value, HAP_SITE "_", strlen(HAP_SITE "_")) == 0 ||
                             strstr(value, ":" HAP_AUTH) != NULL);
}
