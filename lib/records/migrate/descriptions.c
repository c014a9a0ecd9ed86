/* See descriptions.h. */
#include "records/migrate/descriptions.h"

#include <string.h>

#include "apps/compose/derive.h"
#include "apps/compose_service.h"
#include "apps/mounts/writes.h"

/* One mount of the service. */
struct old_mount {
    const struct mu_app *app;
    const struct migrate_history *history;
    const struct plug_mount *data;
};

/* The current version has two records, and only one may have got the description. */
static bool is_undescribed(const struct old_mount *m, const struct mu_app *version)
{
    return version->compose == NULL || version->version_ms == m->app->version_ms;
}

static bool had_replicas(const struct old_mount *m)
{
    for (size_t i = 0; i < m->history->count; i++) {
        const struct mu_app *v = m->history->versions[i];
        if (is_undescribed(m, v) && v->instances > 1 && plug_writes(v, m->data)) {
            return true;
        }
    }
    return false;
}

static int64_t replaced_at_ms(const struct migrate_history *h, size_t index)
{
    return index + 1 < h->count ? h->versions[index + 1]->version_ms : INT64_MAX;
}

/* Both versions mount the data, and were current at the same time. */
static bool
shows_sharing(const struct migrate_history *h, size_t own, const struct mu_app *b)
{
    const struct mu_app *a = h->versions[own];
    if (plug_has_instances(a)) {
        return plug_has_instances(b);
    }
    /* A file may declare a service with 0 replicas. It has passed the guard if it came
     * with the other service, or while that one was writing. */
    return own == 0 && h->has_first &&
           (b->version_ms == a->version_ms ||
            (b->version_ms < a->version_ms && plug_has_instances(b)));
}

static bool has_shared_with(const struct old_mount *m,
                            const struct migrate_history *other)
{
    for (size_t i = 0; i < m->history->count; i++) {
        const struct mu_app *own = m->history->versions[i];
        if (!is_undescribed(m, own) || !plug_would_write(own, m->data)) {
            continue;
        }
        for (size_t k = 0; k < other->count; k++) {
            const struct mu_app *theirs = other->versions[k];
            if (theirs->version_ms < replaced_at_ms(m->history, i) &&
                own->version_ms < replaced_at_ms(other, k) &&
                shows_sharing(m->history, i, theirs) &&
                plug_would_write(theirs, m->data)) {
                return true;
            }
        }
    }
    return false;
}

static void migrate_replicas(const struct old_mount *m, struct mu_compose_mount *entry)
{
    if (entry->sharing != MU_COMPOSE_SINGLE || !had_replicas(m)) {
        return;
    }
    if (m->data->is_shared) {
        entry->sharing = MU_COMPOSE_SHARED;
    } else if (m->app->instances == 0 && entry->kind != MU_COMPOSE_ANONYMOUS) {
        /* Each replica had its own volume, and may start again. */
        entry->sharing = MU_COMPOSE_SEPARATE;
    }
}

bool migrate_lacks_description(const struct mu_app *app)
{
    return app->compose == NULL && plug_is_compose_service(app);
}

struct mu_compose *migrate_describe(const struct mu_app *app,
                                    const struct migrate_history *own,
                                    const struct migrate_history *siblings,
                                    size_t sibling_count)
{
    struct mu_compose *c = plug_compose_derive(app, NULL);
    /* A mapped port may come from the image alone. If it counted as declared, the next
     * deploy would take it for a port that the file has dropped, and not wait for it. */
    c->port_count = 0;
    PLUG_AUTO_MOUNTS mounts = plug_mounts_of(app);
    for (size_t i = 0; i < mounts.count; i++) {
        const struct old_mount m = {app, own, &mounts.v[i]};
        struct mu_compose_mount *entry = plug_compose_entry(c, m.data);
        if (entry == NULL || !plug_is_written_data(m.data)) {
            continue;
        }
        migrate_replicas(&m, entry);
        for (size_t k = 0; k < sibling_count; k++) {
            if (has_shared_with(&m, &siblings[k])) {
                plug_compose_add_writer(entry,
                                        strrchr(siblings[k].versions[0]->id, '/') + 1);
            }
        }
    }
    return c;
}
