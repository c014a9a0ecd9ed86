/* See rows.h. */
#include "machine/orphans/rows.h"

#include "machine/homes/rows.h"
#include "machine/machine.h"
#include "machine/orphans/adopt.h"

static void
tell(const struct scheduler *s, const struct orphan *o, mu_row_cb cb, void *arg)
{
    /* This home borrows everything. It only serves to list the volumes. */
    const struct sched_home home = {.app_id = o->app_id, .resources = o->resources};
    struct home_row volumes;
    home_row_make(&home, &volumes);
    const struct mu_orphan_row row = {
        .id = o->id,
        .app_id = o->app_id[0] != '\0' ? o->app_id : NULL,
        .agent_id = o->host->info.id.s,
        .host = orphan_host_name(o->host),
        .is_task = !o->is_home,
        .state = o->state,
        .staged_ms = o->staged_ms,
        .volumes = volumes.row.volumes,
        .volume_count = volumes.row.volume_count,
        .why = orphan_why(s, o),
    };
    cb(arg, &row);
    home_row_release(&volumes);
}

int orphans_query(const struct scheduler *s, const char *id, mu_row_cb cb, void *arg)
{
    if (id != NULL) {
        const struct orphan *o = orphan_get(s, id);
        if (o != NULL) {
            tell(s, o, cb, arg);
        }
        return o != NULL;
    }
    mu_omap_foreach (e, &s->orphans.by_app) {
        tell(s, e->value, cb, arg);
    }
    return (int)s->orphans.by_app.count;
}
