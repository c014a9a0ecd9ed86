/* See writing.h. */
#include "machine/guards/writing.h"

#include <string.h>

#include "base/alloc.h"
#include "machine/deployments/changes.h"
#include "machine/machine.h"

bool writing_is_declared(const struct proposal *p, const char *id)
{
    return mu_map_get(&p->command->declared, id) != NULL;
}

const struct mu_app *writing_next(const struct proposal *p, const struct sched_app *a)
{
    const struct deployment *d = p->deployment;
    size_t at = changes_find(d->changes, d->change_count, a->id);
    return at < d->change_count ? d->changes[at].to : a->def;
}

const struct mu_omap_entry *writing_next_sibling(const struct scheduler *s,
                                                 const char *id,
                                                 const struct mu_omap_entry *after)
{
    size_t len = (size_t)(strrchr(id, '/') + 1 - id);
    mu_auto_free char *group = after == NULL ? mu_xstrndup(id, len) : NULL;
    const struct mu_omap_entry *e =
        after == NULL ? mu_omap_lower_bound(&s->apps, group) : after->next;
    for (; e != NULL && strncmp(e->key, id, len) == 0; e = e->next) {
        if (strchr(e->key + len, '/') == NULL && strcmp(e->key, id) != 0) {
            return e;
        }
    }
    return NULL;
}
