/* See sharing.h. */
#include "machine/guards/sharing.h"

#include <string.h>

#include "apps/compose/derive.h"
#include "apps/compose_service.h"
#include "apps/mounts/writes.h"
#include "machine/guards/writing.h"

static const char *name_in_group(const char *id)
{
    return strrchr(id, '/') + 1;
}

/* ---- recording ---- */

/* One mount of a new definition. */
struct shared_mount {
    const struct scheduler_change *change;
    const struct plug_mount *data;
    struct mu_compose_mount *entry;
};

static void record_replicas(const struct shared_mount *m)
{
    const struct mu_app *from = m->change->from;
    if (m->entry->sharing != MU_COMPOSE_SINGLE || from == NULL) {
        return;
    }
    bool had_replicas = from->instances > 1 && plug_would_write(from, m->data);
    /* Replicas with their own volumes find them again. But one of them may have had no
     * host yet, and that must not block the start after a stop. */
    bool stops = m->change->to->instances == 0;
    if (had_replicas && m->data->is_shared) {
        m->entry->sharing = MU_COMPOSE_SHARED;
    } else if (had_replicas && stops && m->entry->kind != MU_COMPOSE_ANONYMOUS) {
        m->entry->sharing = MU_COMPOSE_SEPARATE;
    }
}

static void record_writers(const struct scheduler *s,
                           const struct proposal *p,
                           const struct shared_mount *m)
{
    const char *id = m->change->app_id;
    bool writes_now = plug_writes(m->change->from, m->data);
    bool is_declared = writing_is_declared(p, id);
    for (const struct mu_omap_entry *e = NULL;
         (e = writing_next_sibling(s, id, e)) != NULL;) {
        const struct sched_app *other = e->value;
        bool is_in_same_file = is_declared && writing_is_declared(p, other->id) &&
                               plug_would_write(writing_next(p, other), m->data);
        if (is_in_same_file || (writes_now && plug_writes(other->def, m->data))) {
            plug_compose_add_writer(m->entry, name_in_group(other->id));
        }
    }
    /* The scheduler's table lacks the services that the same file creates. */
    for (size_t i = 0; is_declared && i < p->deployment->change_count; i++) {
        const struct scheduler_change *c = &p->deployment->changes[i];
        size_t group_len = (size_t)(name_in_group(id) - id);
        if (c->from == NULL && c != m->change && strncmp(c->app_id, id, group_len) == 0 &&
            name_in_group(c->app_id) == c->app_id + group_len &&
            plug_would_write(c->to, m->data)) {
            plug_compose_add_writer(m->entry, name_in_group(c->app_id));
        }
    }
}

static void record_change(const struct scheduler *s,
                          const struct proposal *p,
                          const struct scheduler_change *c)
{
    struct mu_compose *next = plug_compose_derive(c->to, c->from);
    PLUG_AUTO_MOUNTS mounts = plug_mounts_of(c->to);
    for (size_t i = 0; i < mounts.count; i++) {
        const struct plug_mount *data = &mounts.v[i];
        const struct shared_mount m = {c, data, plug_compose_entry(next, data)};
        if (plug_is_written_data(data) && m.entry != NULL) {
            record_replicas(&m);
            record_writers(s, p, &m);
        }
    }
    /* This proposal has made the definition, and nobody else has seen it yet. */
    mu_app_set_compose((struct mu_app *)(uintptr_t)c->to, next);
}

static bool is_new_version_of_service(const struct scheduler_change *c)
{
    return c->to != NULL && c->to != c->from && plug_is_compose_service(c->to);
}

void sharing_record(const struct scheduler *s, struct proposal *p)
{
    for (size_t i = 0; i < p->deployment->change_count; i++) {
        if (is_new_version_of_service(&p->deployment->changes[i])) {
            record_change(s, p, &p->deployment->changes[i]);
        }
    }
}

void sharing_record_accepted(struct proposal *p)
{
    for (size_t i = 0; i < p->deployment->change_count; i++) {
        const struct scheduler_change *c = &p->deployment->changes[i];
        if (!is_new_version_of_service(c) || c->to->instances <= 1) {
            continue;
        }
        PLUG_AUTO_MOUNTS mounts = plug_mounts_of(c->to);
        for (size_t k = 0; k < mounts.count; k++) {
            /* record_change() has made this description, so nobody shares it. */
            struct mu_compose_mount *e = plug_compose_entry(c->to->compose, &mounts.v[k]);
            if (e != NULL && e->sharing == MU_COMPOSE_SINGLE &&
                plug_is_written_data(&mounts.v[k]) && mounts.v[k].is_shared) {
                e->sharing = MU_COMPOSE_SHARED;
            }
        }
    }
}

/* ---- questions ---- */

bool sharing_allows_replicas(const struct mu_app *app, const struct plug_mount *data)
{
    const struct mu_compose_mount *e = plug_compose_entry(app->compose, data);
    if (e == NULL) {
        return false;
    }
    return data->is_shared
               ? e->sharing == MU_COMPOSE_SHARED || e->sharing == MU_COMPOSE_ANYWHERE
               : e->sharing == MU_COMPOSE_SEPARATE || e->kind == MU_COMPOSE_ANONYMOUS;
}

static bool
names_writer(const struct mu_app *app, const char *id, const struct plug_mount *data)
{
    PLUG_AUTO_MOUNTS mounts = plug_mounts_of(app);
    for (size_t i = 0; i < mounts.count; i++) {
        if (plug_mounts_overlap(&mounts.v[i], data) &&
            plug_compose_has_writer(plug_compose_entry(app->compose, &mounts.v[i]),
                                    name_in_group(id))) {
            return true;
        }
    }
    return false;
}

bool sharing_allows_both(const struct mu_app *app,
                         const struct mu_app *other,
                         const struct plug_mount *data)
{
    return names_writer(app, other->id, data) || names_writer(other, app->id, data);
}
