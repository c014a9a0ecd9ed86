/* See site_value.h. */
#include "site_value.h"

#include <inttypes.h>

#include <muster/buf.h>

#include "base/base64.h"
#include "base/hash.h"
#include "kit/alloc.h"
#include "kit/texts.h"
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

static void put_networks(struct mu_buf *out, const struct mu_strings *networks)
{
    (void)mu_buf_puts(out, networks->count > 0 ? HAP_SITE "_" : HAP_SITE "-");
    for (size_t i = 0; i < networks->count; i++) {
        struct plug_network n;
        if (plug_network_parse(networks->v[i], &n)) {
            put_beginnings(out, &n);
        }
    }
}

static const char *path_of_route(const struct svc_door *d)
{
    return d->path != NULL ? d->path : "";
}

/* d may be NULL. */
static uint64_t id_of_route(const struct svc_door *d)
{
    mu_auto_free char *route =
        d != NULL ? plug_format("%s%s", d->host, path_of_route(d)) : NULL;
    return route != NULL ? mu_hash64(0, route, strlen(route)) : 0;
}

static bool has_headers(const struct svc_door *d)
{
    return d->headers != NULL;
}

static bool has_limit(const struct svc_door *d)
{
    return d->requests_per_minute != 0;
}

/* The route itself if it has the setting, or else the nearest one above it. So a path
 * that gets its own entry keeps the domain's headers and limit. NULL: there is none. */
static const struct svc_door *source_of_setting(const struct svc_port *port,
                                                const struct svc_door *d,
                                                bool (*has)(const struct svc_door *))
{
    const struct svc_door *nearest = NULL;
    const char *path = path_of_route(d);
    for (size_t i = 0; i < port->door_count; i++) {
        const struct svc_door *other = &port->doors[i];
        size_t len = strlen(path_of_route(other));
        if (d->kind == SVC_ROUTE && has(other) && plug_same_text(other->host, d->host) &&
            strncmp(path, path_of_route(other), len) == 0 &&
            (path[len] == '\0' || path[len] == '/') &&
            (nearest == NULL || len > strlen(path_of_route(nearest)))) {
            nearest = other;
        }
    }
    return nearest;
}

/* Another spelling of such a path must not be a way around its limit. */
static bool has_limited_path(const struct svc_port *port)
{
    bool has = false;
    for (size_t i = 0; !has && i < port->door_count; i++) {
        has = port->doors[i].path != NULL && port->doors[i].requests_per_minute != 0;
    }
    return has;
}

char *hap_site_value(const struct svc_service *s,
                     const struct svc_port *port,
                     const struct svc_door *d)
{
    bool is_route = d->kind == SVC_ROUTE;
    bool is_strict = is_route && (svc_has_guarded_route(port) || has_limited_path(port));
    const struct svc_door *headers = source_of_setting(port, d, has_headers);
    const struct svc_door *limit = source_of_setting(port, d, has_limit);
    bool has_more = is_route && (s->maintenance.retry_after_s != 0 || limit != NULL ||
                                 headers != NULL);
    const char *path = d->path != NULL ? d->path : "-";
    if (!is_strict && !has_more && !svc_door_is_guarded(d) && d->redirect_to == NULL &&
        !d->strips_path && d->timeout_s == 0) {
        return NULL;
    }
    MU_AUTO_BUF(text, SITE_VALUE_MAX);
    put_networks(&text, &d->allowed);
    (void)mu_buf_printf(&text, ":%s:%s:", d->redirect_to != NULL ? d->redirect_to : "-",
                        d->strips_path ? path : "-");
    (void)(d->timeout_s != 0 ? mu_buf_printf(&text, "%" PRIu32 "000:", d->timeout_s)
                             : mu_buf_puts(&text, "-:"));
    /* With the length, no two routes that a request could match have the same value. */
    bool has_capitals = strpbrk(path, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") != NULL;
    (void)(is_strict ? mu_buf_printf(&text, "%s%zu:", has_capitals ? "mixed" : "lower",
                                     strlen(path))
                     : mu_buf_puts(&text, "-:"));
    if (has_more) {
        (void)mu_buf_printf(
            &text, HAP_MORE "%" PRIx64 ":%" PRIu32 ":%" PRIx64 ":", id_of_route(limit),
            limit != NULL ? limit->requests_per_minute : 0, id_of_route(headers));
    }
    if (d->credentials != NULL) {
        (void)mu_buf_printf(&text, HAP_AUTH "%s:", d->credentials);
    }
    return mu_buf_take(&text);
}

/* Base64 has no character that means anything in a map or a command. */
static void add_encoded(struct mu_pairs *out, const char *key, const char *text)
{
    MU_AUTO_BUF(encoded, SITE_VALUE_MAX);
    base64_append(&encoded, text, strlen(text), BASE64_PADDED);
    mu_pairs_set(out, key, mu_buf_str(&encoded));
}

void hap_site_entries(const struct svc_service *s,
                      const struct svc_port *port,
                      struct mu_pairs *out)
{
    const struct svc_maintenance *m = &s->maintenance;
    if (m->page != NULL) {
        add_encoded(out, "page", m->page);
    }
    if (m->retry_after_s != 0) {
        MU_AUTO_BUF(text, SITE_VALUE_MAX);
        put_networks(&text, &m->allowed);
        (void)mu_buf_printf(&text, ":%" PRIu32, m->retry_after_s);
        mu_pairs_set(out, "maintenance", mu_buf_str(&text));
    }
    for (size_t i = 0; i < port->door_count; i++) {
        const struct svc_door *d = &port->doors[i];
        if (d->host != NULL && d->headers != NULL) {
            mu_auto_free char *key = plug_format("headers.%" PRIx64, id_of_route(d));
            add_encoded(out, key, d->headers);
        }
    }
}

bool hap_site_is_guarded(const char *value)
{
    return value != NULL && (strncmp(value, HAP_SITE "_", strlen(HAP_SITE "_")) == 0 ||
                             strstr(value, ":" HAP_AUTH) != NULL);
}
