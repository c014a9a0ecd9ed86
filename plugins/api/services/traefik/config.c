#include "config.h"

#include <stdlib.h>
#include <string.h>

#include "kit/list.h"

/* The buffers remember an overflow, which traefik_config_finish() reports. */

void traefik_config_init(struct traefik_config *c)
{
    for (size_t p = 0; p < TRAEFIK_PROTOCOLS; p++) {
        for (size_t s = 0; s < TRAEFIK_SECTIONS; s++) {
            mu_buf_init(&c->sections[p][s], TRAEFIK_CONFIG_MAX);
        }
    }
}

void traefik_config_release(struct traefik_config *c)
{
    for (size_t p = 0; p < TRAEFIK_PROTOCOLS; p++) {
        for (size_t s = 0; s < TRAEFIK_SECTIONS; s++) {
            mu_buf_release(&c->sections[p][s]);
        }
    }
}

static const char *comma_after(const struct mu_buf *b)
{
    return b->len > 0 && b->data[b->len - 1] != '{' ? "," : "";
}

static void write_service(struct mu_buf *out,
                          const struct traefik_service *s,
                          struct mu_strings *servers)
{
    /* Traefik builds all its routers anew if a byte of the answer differs. */
    if (servers->count > 1) {
        qsort(servers->v, servers->count, sizeof(*servers->v), plug_compare_texts);
    }
    mu_buf_printf(out, "%s\"%s\":{\"loadBalancer\":{%s%s\"servers\":[", comma_after(out),
                  s->name, s->members != NULL ? s->members : "",
                  s->members != NULL ? "," : "");
    for (size_t k = 0; k < servers->count; k++) {
        const char *comma = k > 0 ? "," : "";
        if (s->protocol == TRAEFIK_HTTP) {
            mu_buf_printf(out, "%s{\"url\":\"%s://%s\"}", comma, s->scheme,
                          servers->v[k]);
        } else {
            mu_buf_printf(out, "%s{\"address\":\"%s\"}", comma, servers->v[k]);
        }
    }
    mu_buf_puts(out, "]}}");
}

void traefik_config_add(struct traefik_config *c,
                        const struct traefik_part *part,
                        traefik_servers_cb servers,
                        void *arg)
{
    for (size_t p = 0; p < TRAEFIK_PROTOCOLS; p++) {
        for (size_t s = 0; s < TRAEFIK_SERVICES; s++) {
            struct mu_buf *out = &c->sections[p][s];
            if (part->texts[p][s] != NULL) {
                mu_buf_printf(out, "%s%s", comma_after(out), part->texts[p][s]);
            }
        }
    }
    for (size_t k = 0; k < part->service_count; k++) {
        const struct traefik_service *s = &part->services[k];
        struct mu_strings found = {0};
        servers(arg, s->port_index, &found);
        write_service(&c->sections[s->protocol][TRAEFIK_SERVICES], s, &found);
        mu_strings_release(&found);
    }
}

/* Traefik refuses an empty object in most places, so empty sections are left out. */
bool traefik_config_finish(struct traefik_config *c, struct mu_buf *out)
{
    bool is_whole = true;
    mu_buf_putc(out, '{');
    for (size_t p = 0; p < TRAEFIK_PROTOCOLS; p++) {
        bool is_open = false;
        for (size_t s = 0; s < TRAEFIK_SECTIONS; s++) {
            struct mu_buf *section = &c->sections[p][s];
            if (section->len > 0 && !is_open) {
                mu_buf_printf(out, "%s\"%s\":{", comma_after(out), traefik_protocols[p]);
                is_open = true;
            }
            if (section->len > 0) {
                mu_buf_printf(out, "%s\"%s\":{%s}", comma_after(out), traefik_sections[s],
                              section->data);
            }
            is_whole = is_whole && mu_buf_ok(section);
        }
        mu_buf_puts(out, is_open ? "}" : "");
    }
    mu_buf_puts(out, "}\n");
    traefik_config_release(c);
    return is_whole && mu_buf_ok(out);
}
