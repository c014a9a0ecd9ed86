/* See maintenance.h. */
#include "maintenance.h"

#include "interfaces/maintenance.h"
#include "kit/alloc.h"

static const struct svc_maintenance *mode_of_app(const struct mu_map *projects,
                                                 const char *id)
{
    static const struct svc_maintenance off;
    const char *slash = strrchr(id, '/');
    if (projects->count == 0 || slash == NULL) {
        return &off;
    }
    mu_auto_free char *project = plug_copy(id, (size_t)(slash - id));
    const struct svc_maintenance *m = mu_map_get(projects, project);
    return m != NULL ? m : &off;
}

static void
on_maintenance(void *arg, const char *project, const struct svc_maintenance *m)
{
    struct svc_maintenance *copy = PLUG_NEW(struct svc_maintenance);
    *copy = svc_maintenance_copy(m);
    (void)mu_map_add(arg, project, copy);
}

static bool has_same_modes(const struct mu_map *a, const struct mu_map *b)
{
    mu_map_foreach (e, a) {
        const struct svc_maintenance *other = mu_map_get(b, e->key);
        if (other == NULL || !svc_maintenance_equal(e->value, other)) {
            return false;
        }
    }
    return a->count == b->count;
}

bool svl_maintenance_read(struct svl_catalog *c)
{
    void *instance;
    const struct plug_maintenance_calls *calls =
        c->host->find_interface(c->host, PLUG_MAINTENANCE_INTERFACE, &instance);
    struct mu_map projects = {0};
    if (calls != NULL && !calls->each(instance, on_maintenance, &projects)) {
        return false;
    }
    if (!has_same_modes(&projects, &c->maintenance)) {
        mu_map_foreach (e, &c->apps) {
            if (!svc_maintenance_equal(mode_of_app(&projects, e->key),
                                       mode_of_app(&c->maintenance, e->key))) {
                (void)mu_map_put(&c->unsettled, e->key, e->value);
            }
        }
    }
    svl_maintenance_release(&c->maintenance);
    c->maintenance = projects;
    return true;
}

void svl_maintenance_apply(const struct svl_catalog *c, struct svc_service *s)
{
    svc_maintenance_release(&s->maintenance);
    s->maintenance = svc_maintenance_copy(mode_of_app(&c->maintenance, s->id));
}

void svl_maintenance_release(struct mu_map *projects)
{
    mu_map_foreach (e, projects) {
        svc_maintenance_release(e->value);
        free(e->value);
    }
    mu_map_release(projects);
}
