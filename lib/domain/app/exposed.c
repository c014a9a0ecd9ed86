/* The entries of an app's member `expose`: see struct mu_exposed in <muster/app.h>. */
#include <stdlib.h>

#include "base/alloc.h"
#include "domain/app/app.h"
#include "domain/texts.h"

struct mu_exposed *mu_app_add_exposed(struct mu_app *a)
{
    a->exposed = mu_xrealloc_array(a->exposed, a->exposed_count + 1, sizeof(*a->exposed));
    struct mu_exposed *added = &a->exposed[a->exposed_count++];
    *added = (struct mu_exposed){0};
    return added;
}

void mu_app_clear_exposed(struct mu_app *a)
{
    for (size_t i = 0; i < a->exposed_count; i++) {
        free(a->exposed[i].port_name);
        free(a->exposed[i].host);
        free(a->exposed[i].path);
        free(a->exposed[i].protocol);
    }
    free(a->exposed);
    a->exposed = NULL;
    a->exposed_count = 0;
    mu_strings_release(&a->loopback_ports);
    mu_pairs_release(&a->exposed_options);
}

void app_exposed_copy(struct mu_app *dst, const struct mu_app *src)
{
    mu_pairs_copy(&dst->exposed_options, &src->exposed_options);
    for (size_t i = 0; i < src->exposed_count; i++) {
        struct mu_exposed *e = mu_app_add_exposed(dst);
        *e = src->exposed[i];
        e->port_name = mu_xstrdup(e->port_name);
        e->host = mu_xstrdup(e->host);
        e->path = mu_xstrdup(e->path);
        e->protocol = mu_xstrdup(e->protocol);
    }
}

bool app_same_exposed(const struct mu_app *a, const struct mu_app *b)
{
    bool same = a->exposed_count == b->exposed_count &&
                mu_pairs_equal(&a->exposed_options, &b->exposed_options) &&
                a->loopback_ports.count == b->loopback_ports.count;
    for (size_t i = 0; same && i < a->loopback_ports.count; i++) {
        same = texts_equal(a->loopback_ports.v[i], b->loopback_ports.v[i]);
    }
    for (size_t i = 0; same && i < a->exposed_count; i++) {
        const struct mu_exposed *x = &a->exposed[i], *y = &b->exposed[i];
        same = texts_equal(x->port_name, y->port_name) &&
               x->port_index == y->port_index && x->as == y->as &&
               x->public_port == y->public_port && texts_equal(x->host, y->host) &&
               texts_equal(x->path, y->path) && texts_equal(x->protocol, y->protocol);
    }
    return same;
}
