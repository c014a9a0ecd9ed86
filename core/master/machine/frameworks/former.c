/* See former.h. */
#include "master/machine/frameworks/former.h"

#include <muster/log.h>

#include "domain/texts.h"
#include "master/machine/effects.h"

bool master_is_of_built_in(const struct mu_framework_info *info)
{
    /* Every scheduler in another process gets one of the last two bits when it
     * subscribes (lib/mesos/framework.c). The first two bits are in every version of
     * the app scheduler. */
    const uint32_t has = MU_CAP_PARTITION_AWARE | MU_CAP_TASK_KILLING_STATE;
    return (info->capabilities & (has | MU_CAP_MESOS | MU_CAP_MUSTER)) == has;
}

/* The other frameworks of this process have MU_CAP_MUSTER (process/framework_role.c). */
static bool is_same_scheduler(const struct mu_framework_info *own,
                              const struct mu_framework_info *f)
{
    return (own->capabilities & MU_CAP_MUSTER) == 0
               ? master_is_of_built_in(f)
               : f->capabilities == own->capabilities &&
                     texts_equal(f->name, own->name) &&
                     texts_equal(f->principal, own->principal);
}

static void
inherit(struct master *m, struct master_framework *own, struct master_framework *f)
{
    if (own == NULL || f->heir == own ||
        (f->heir == NULL && f->state != FRAMEWORK_RECOVERED) ||
        !is_same_scheduler(&own->info, &f->info)) {
        return;
    }
    f->heir = own;
    own->has_formers = true;
    master_log(m, MU_WARN,
               "found tasks of an earlier scheduler, whose registry is lost: "
               "framework=%s heir=%s",
               f->info.id.s, own->info.id.s);
}

void master_formers_find(struct master *m, struct master_framework *f)
{
    struct leadership *l = m->leadership;
    if (f->state != FRAMEWORK_CONNECTED) {
        inherit(m, l->own, f);
        mu_map_foreach (e, &l->frameworks) {
            struct master_framework *other = e->value;
            if (other->is_own && (other->info.capabilities & MU_CAP_MUSTER) != 0) {
                inherit(m, other, f);
            }
        }
        return;
    }
    f->heir = NULL; /* it has a scheduler of its own */
    if (!f->is_own || (f->info.capabilities & MU_CAP_MUSTER) != 0) {
        l->own = l->own == f ? NULL : l->own;
    } else {
        l->own = f;
    }
    if (f->is_own) {
        mu_map_foreach (e, &l->frameworks) {
            inherit(m, f, e->value);
        }
    }
}

static void disinherit(const struct mu_map *frameworks, const struct master_framework *f)
{
    mu_map_foreach (e, frameworks) {
        struct master_framework *former = e->value;
        former->heir = former->heir == f ? NULL : former->heir;
    }
}

void master_formers_forget(struct master *m, const struct master_framework *f)
{
    struct leadership *l = m->leadership;
    l->own = l->own == f ? NULL : l->own;
    if (f->has_formers) {
        disinherit(&l->frameworks, f);
        disinherit(&l->completed, f);
    }
}

struct master_framework *master_formers_next(const struct master *m,
                                             const struct master_framework *f,
                                             const struct master_framework *after)
{
    if (!f->has_formers) {
        return NULL;
    }
    bool is_past = after == NULL;
    mu_map_foreach (e, &m->leadership->frameworks) {
        struct master_framework *former = e->value;
        if (is_past && former->heir == f) {
            return former;
        }
        is_past = is_past || former == after;
    }
    return NULL;
}

struct master_framework *master_framework_of_task(const struct master *m,
                                                  struct master_framework *f,
                                                  const struct mu_task_id *id)
{
    struct master_framework *former = NULL;
    while ((former = master_formers_next(m, f, former)) != NULL) {
        /* The agent repeats the end of a completed task if it has missed the
         * acknowledgement. */
        if (mu_map_get(&former->tasks, id->s) != NULL ||
            mu_map_get(&former->completed_by_id, id->s) != NULL) {
            return former;
        }
    }
    return f;
}
