/* See maintenance.h. */
#include "domain/operator/maintenance.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/vec.h"

static void release_machine(struct mu_machine *m)
{
    free(m->hostname);
    free(m->ip);
}

void machines_release(struct mu_machines *m)
{
    for (size_t i = 0; i < m->count; i++) {
        release_machine(&m->v[i]);
    }
    MU_VEC_RELEASE(m);
}

void machines_add(struct mu_machines *m, const char *hostname, const char *ip)
{
    struct mu_machine added = {mu_xstrdup(hostname != NULL ? hostname : ""),
                               mu_xstrdup(ip != NULL ? ip : "")};
    for (char *p = added.hostname; *p != '\0'; p++) {
        /* Avoid tolower(), because it depends on the locale. */
        *p = (char)(*p >= 'A' && *p <= 'Z' ? *p - 'A' + 'a' : *p);
    }
    MU_VEC_PUSH(m, added);
}

void machines_copy(struct mu_machines *dst, const struct mu_machines *src)
{
    machines_release(dst);
    for (size_t i = 0; i < src->count; i++) {
        machines_add(dst, src->v[i].hostname, src->v[i].ip);
    }
}

void maintenance_release(struct maintenance *m)
{
    for (size_t i = 0; i < m->window_count; i++) {
        machines_release(&m->windows[i].machines);
    }
    free(m->windows);
    machines_release(&m->down);
    *m = (struct maintenance){0};
}

struct maintenance_window *maintenance_add_window(struct maintenance *m)
{
    m->windows =
        mu_vec_room(m->windows, m->window_count, 1, &m->window_cap, sizeof(*m->windows));
    struct maintenance_window *added = &m->windows[m->window_count++];
    *added = (struct maintenance_window){0};
    return added;
}

void maintenance_copy(struct maintenance *dst, const struct maintenance *src)
{
    maintenance_release(dst);
    for (size_t i = 0; i < src->window_count; i++) {
        struct maintenance_window *w = maintenance_add_window(dst);
        w->start_ns = src->windows[i].start_ns;
        w->duration_ns = src->windows[i].duration_ns;
        machines_copy(&w->machines, &src->windows[i].machines);
    }
    machines_copy(&dst->down, &src->down);
}
