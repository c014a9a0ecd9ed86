/* See renewals.h. */
#include "cli/translate/names/renewals.h"

#include <string.h>

#include "apps/compose/conventions.h"
#include "cli/fields.h"
#include "cli/translate/stores.h"

const char *
cmp_anonymous_volume_name(struct cmp_run *r, const char *service, const char *path)
{
    return cmp_store_name(r, PLUG_NAME_OF_ANONYMOUS,
                          mu_arena_printf(&r->arena, "%s:%s", service,
                                          path[0] == '/' ? cmp_absolute(r, path) : path));
}

static unsigned later_number(unsigned number, const char *volume, const char *first)
{
    unsigned own = plug_volume_number(volume, first);
    return own > number ? own : number;
}

static unsigned last_declared(const struct cmp_apps *all, const char *first)
{
    size_t i, k;
    unsigned number = 0;
    const json_t *app, *volume;
    json_array_foreach (all->cluster->apps, i, app) {
        json_array_foreach (json_object_get(json_object_get(app, "container"), "volumes"),
                            k, volume) {
            number = later_number(number, cli_text(volume, "containerPath"), first);
        }
    }
    return number;
}

static unsigned last_listed(const struct cmp_apps *all, const char *first)
{
    size_t i;
    unsigned number = 0;
    const json_t *row;
    json_array_foreach (all->cluster->volumes, i, row) {
        number = later_number(number, cli_text(row, "path"), first);
    }
    return number;
}

static const char *name_with_number(struct cmp_run *r, const char *first, unsigned number)
{
    return number > 1 ? mu_arena_printf(&r->arena, PLUG_NAME_OF_RENEWED, first, number)
                      : first;
}

/* After a rollback, a later volume is among the dropped ones. So those count only if the
 * mount has left the file and returns. Kept data counts too, because a restore needs its
 * name. */
const char *cmp_renewals_current(const struct cmp_apps *all, const char *first)
{
    unsigned number = last_declared(all, first);
    return name_with_number(all->r, first, number > 0 ? number : last_listed(all, first));
}

const char *cmp_renewals_next(const struct cmp_apps *all, const char *first)
{
    unsigned declared = last_declared(all, first), listed = last_listed(all, first);
    return name_with_number(all->r, first, (declared > listed ? declared : listed) + 1);
}
