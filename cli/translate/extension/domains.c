/* See domains.h. */
#include "cli/translate/extension/domains.h"

#include <string.h>

#include "base/parse.h"
#include "cli/translate/networks.h"
#include "cli/translate/ports.h"

/* `muster convert` does not know the image's ports, so it cannot tell whether a small
 * number is an index. FTP's 20 is the lowest port in common use. */
enum { LOWEST_UNDECLARED_PORT = 20 };

struct domain_ports {
    struct cmp_run *r;
    struct cmp_app *a;
    struct cmp_node *names; /* a map: the name of each port -> its number */
    size_t index_count;     /* smaller numbers are indexes */
};

static void note_domain_port(struct domain_ports *d, const struct cmp_port *port)
{
    cmp_put_text(d->r, d->names, cmp_port_name(d->r, port),
                 mu_arena_printf(&d->r->arena, "%u", port->number));
}

static void resolve_port_number(struct domain_ports *d, struct cmp_node *n, bool is_udp)
{
    uint64_t number;
    if (n == NULL || mu_parse_u64(n->text, &number, NULL) < 0) {
        return;
    }
    if (number > UINT16_MAX) {
        cmp_error(d->r, n, "x-muster.expose: 'port' must be from 1 to 65535, not %s.",
                  n->text);
        return;
    }
    const struct cmp_port port = {.number = (unsigned)number, .is_udp = is_udp};
    const char *name = cmp_port_name(d->r, &port);
    bool is_declared = cmp_member(d->names, name) != NULL;
    if (number < d->index_count) {
        if (is_declared) {
            cmp_error(d->r, n,
                      "x-muster.expose: 'port: %s' can be a port's number, or an index "
                      "into the service's %zu ports. Write the port's name, as in "
                      "'port: %s'.",
                      n->text, d->index_count, name);
        }
        return;
    }
    if (!is_declared && number < LOWEST_UNDECLARED_PORT) {
        return;
    }
    if (!is_declared) {
        MU_VEC_PUSH(&d->a->ports, port);
        note_domain_port(d, &port);
    }
    n->text = name;
}

static bool has_other_protocol(const struct cmp_node *entries)
{
    CMP_EACH(entry, entries)
    {
        if (strcmp(cmp_text(entry, "protocol", "http"), "http") != 0) {
            return true;
        }
    }
    return false;
}

/* The masters would refuse the same entries, but in the terms of an app. */
static void check_domain_port(const struct domain_ports *d, const struct cmp_node *entry)
{
    const struct cmp_node *n = cmp_get(entry, "port");
    uint64_t index;
    if (entry->kind != CLI_NODE_MAP || (n == NULL && d->names->count == 1)) {
        return;
    }
    if (n != NULL &&
        (cmp_member(d->names, n->text) != NULL ||
         (mu_parse_u64(n->text, &index, NULL) == 0 && index < d->names->count))) {
        return;
    }
    const char *example = d->names->count > 0 ? d->names->first->text : "3000";
    if (n != NULL) {
        cmp_error(d->r, n,
                  "x-muster.expose: '%s' has no port '%s'. Write the number that the "
                  "container listens on, as in 'port: %s'.",
                  d->a->service->key, n->text, example);
    } else {
        cmp_error(d->r, entry,
                  "x-muster.expose: 'port' is missing, and '%s' declares %s. Add the "
                  "number that the container listens on, as in 'port: %s'.",
                  d->a->service->key, d->names->count > 0 ? "several ports" : "no port",
                  example);
    }
}

void cmp_domains_resolve(struct cmp_apps *all, struct cmp_app *a)
{
    const struct cmp_node *own = cmp_get(a->service, "x-muster");
    const struct cmp_node *entries = cmp_get(own, "expose");
    bool has_own_ports = cmp_get(own, "portDefinitions") != NULL ||
                         cmp_get(own, "container.portMappings") != NULL;
    if (entries == NULL || a->is_job || has_own_ports || !cmp_has_address(a)) {
        return;
    }
    struct domain_ports d = {
        .r = all->r, .a = a, .names = cmp_new(all->r, CLI_NODE_MAP, own)};
    for (size_t i = 0; i < a->ports.count; i++) {
        note_domain_port(&d, &a->ports.v[i]);
    }
    d.index_count = d.names->count;
    bool is_all_http = !has_other_protocol(entries);
    CMP_EACH(entry, entries)
    {
        const char *written = cmp_text(entry, "port", "");
        resolve_port_number(&d, cmp_get(entry, "port"), cmp_is(entry, "protocol", "udp"));
        /* A domain implies HTTP, but the masters warn unless the entry says so. Entries
         * in the released spellings must keep their definition. */
        bool is_number = strcmp(written, cmp_text(entry, "port", "")) != 0;
        if (is_number && is_all_http && cmp_get(entry, "host") != NULL) {
            cmp_put_text(all->r, entry, "protocol", "http");
        }
        resolve_port_number(&d, cmp_get(entry, "roleCheck.port"), false);
    }
    /* An unknown image may declare more ports. */
    if (a->image_facts == NULL || a->is_left_out || cmp_has_failed(all->r)) {
        return;
    }
    CMP_EACH(entry, entries)
    {
        check_domain_port(&d, entry);
    }
}
