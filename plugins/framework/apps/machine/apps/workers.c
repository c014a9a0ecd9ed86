/* See workers.h. */
#include "machine/apps/workers.h"

#include "apps/app_ports.h"
#include "apps/compose_service.h"
#include "machine/apps/apps.h"

bool workers_was_seen_serving(const struct sched_app *a)
{
    for (size_t i = a->releases.count; i-- > 0;) {
        if (a->releases.v[i].marks.was_server) {
            return true;
        }
    }
    return false;
}

/* In the bridge form, each declared port has a port of the host. */
static bool is_published(const struct mu_app *def)
{
    for (size_t i = 0; i < def->exposed_count; i++) {
        if (def->exposed[i].host != NULL || def->exposed[i].public_port != 0) {
            return true;
        }
    }
    for (size_t i = 0; i < plug_port_count(def); i++) {
        if (plug_port_at(def, i).has_host_port) {
            return true;
        }
    }
    return false;
}

bool workers_include(const struct sched_app *a, const struct mu_app *def)
{
    return plug_is_compose_service(def) && !is_published(def) &&
           !workers_was_seen_serving(a);
}
