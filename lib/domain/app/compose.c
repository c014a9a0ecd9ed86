/* See <muster/compose.h>. */
#include <muster/compose.h>

#include <stdlib.h>

#include <muster/compose_source.h>

#include "base/alloc.h"
#include "base/check.h"
#include "domain/texts.h"

/* The ABI fixes the size of struct mu_compose. */
struct whole_description {
    struct mu_compose open;
    char *source;
};

struct mu_compose *mu_compose_create(void)
{
    struct whole_description *whole = MU_NEW(struct whole_description);
    whole->open.refs = 1;
    return &whole->open;
}

const char *mu_compose_get_source(const struct mu_compose *c)
{
    return c != NULL ? ((const struct whole_description *)c)->source : NULL;
}

void mu_compose_set_source(struct mu_compose *c, const char *text)
{
    mu_text_set(&((struct whole_description *)c)->source, text);
}

/* Only the counter of a shared description changes. */
static struct mu_compose *counted_description(const struct mu_compose *c)
{
    MU_PRE(c->refs > 0);
    return (struct mu_compose *)(uintptr_t)c;
}

const struct mu_compose *mu_compose_ref(const struct mu_compose *c)
{
    if (c != NULL) {
        counted_description(c)->refs++;
    }
    return c;
}

void mu_compose_unref(const struct mu_compose *c)
{
    struct mu_compose *own = c != NULL ? counted_description(c) : NULL;
    if (own == NULL || --own->refs > 0) {
        return;
    }
    for (size_t i = 0; i < own->mount_count; i++) {
        free(own->mounts[i].target);
        free(own->mounts[i].source);
        free(own->mounts[i].volume);
        mu_strings_release(&own->mounts[i].writers);
    }
    free(own->mounts);
    free(own->ports);
    free(own->project);
    free(own->service);
    free(own->directory);
    mu_compose_set_source(own, NULL);
    free(own);
}

static bool same_compose_port(struct mu_compose_port a, struct mu_compose_port b)
{
    return a.number == b.number && a.is_udp == b.is_udp;
}

static bool same_compose_mount(const struct mu_compose_mount *a,
                               const struct mu_compose_mount *b)
{
    return a->kind == b->kind && a->sharing == b->sharing &&
           texts_equal(a->target, b->target) && texts_equal(a->source, b->source) &&
           texts_equal(a->volume, b->volume) &&
           mu_strings_equal(&a->writers, &b->writers);
}

bool mu_compose_equal(const struct mu_compose *a, const struct mu_compose *b)
{
    if (a == NULL || b == NULL || a == b) {
        return a == b;
    }
    bool is_equal =
        texts_equal(a->project, b->project) && texts_equal(a->service, b->service) &&
        texts_equal(a->directory, b->directory) &&
        a->only_owns_volumes == b->only_owns_volumes && a->is_private == b->is_private &&
        a->is_derived == b->is_derived && a->stops_before_jobs == b->stops_before_jobs &&
        a->restarts_only_as_server == b->restarts_only_as_server &&
        a->port_count == b->port_count && a->mount_count == b->mount_count;
    for (size_t i = 0; is_equal && i < a->port_count; i++) {
        is_equal = same_compose_port(a->ports[i], b->ports[i]);
    }
    for (size_t i = 0; is_equal && i < a->mount_count; i++) {
        is_equal = same_compose_mount(&a->mounts[i], &b->mounts[i]);
    }
    return is_equal;
}

void mu_compose_add_port(struct mu_compose *c, struct mu_compose_port port)
{
    for (size_t i = 0; i < c->port_count; i++) {
        if (same_compose_port(c->ports[i], port)) {
            return;
        }
    }
    c->ports = mu_xrealloc_array(c->ports, c->port_count + 1, sizeof(*c->ports));
    c->ports[c->port_count++] = port;
}

struct mu_compose_mount *mu_compose_add_mount(struct mu_compose *c,
                                              const struct mu_compose_mount *mount)
{
    struct mu_compose_mount copy = {.kind = mount->kind,
                                    .sharing = mount->sharing,
                                    .target = mu_xstrdup(mount->target),
                                    .source = mu_xstrdup(mount->source),
                                    .volume = mu_xstrdup(mount->volume)};
    mu_strings_copy(&copy.writers, &mount->writers);
    c->mounts = mu_xrealloc_array(c->mounts, c->mount_count + 1, sizeof(*c->mounts));
    c->mounts[c->mount_count] = copy;
    return &c->mounts[c->mount_count++];
}

void mu_app_set_compose(struct mu_app *a, const struct mu_compose *c)
{
    mu_compose_unref(a->compose);
    a->compose = c;
}
