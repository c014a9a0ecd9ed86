/* See losses.h. */
#include "machine/guards/losses.h"

#include <string.h>

#include "apps/compose_service.h"
#include "apps/mounts/mounts.h"
#include "base/alloc.h"
#include "domain/app/app.h"
#include "machine/deployments/changes.h"
#include "machine/states.h"
#include "machine/tasks/tasks.h"

static bool has_started_task(const struct sched_app *a)
{
    mu_omap_foreach (e, &a->tasks) {
        const struct sched_task *t = e->value;
        if (t->phase != TASK_ENDED && t->started_ms != 0) {
            return true;
        }
    }
    return false;
}

/* Docker Compose also removes the containers of surplus replicas. */
static bool ends_all_containers(const struct scheduler_change *c)
{
    return c->from->instances > 0 &&
           (changes_restart_ms(c) != 0 || c->to->instances == 0 ||
            !app_same_task(c->from, c->to));
}

static void add_anonymous_loss(struct proposal *p,
                               const struct scheduler_change *c,
                               const struct plug_mount *m)
{
    bool is_service = plug_is_compose_service(c->from);
    mu_auto_free char *advice = mu_xasprintf(
        " Save it with 'muster compose cp', and give the volume a name. If it holds "
        "nothing to keep, give the service 'x-muster: {mounts: {%s: temporary}}', and "
        "deploy its file with a CLI of 0.5.0 or later.",
        m->target);
    mu_auto_free char *text = mu_xasprintf(
        "This change destroys the data of %s in %s, which is an anonymous volume.%s",
        c->app_id, m->target, is_service ? advice : "");
    hazards_add(&p->hazards, &(struct mu_hazard){.kind = MU_HAZARD_ANONYMOUS_VOLUME,
                                                 .needs_force = is_service,
                                                 .app_id = c->app_id,
                                                 .path = m->target,
                                                 .text = text});
}

static bool is_unmounted(const struct plug_mount *m, const struct plug_mounts *next)
{
    if (m->kind != PLUG_MOUNT_DATA || m->origin != PLUG_ORIGIN_HOST_PATH) {
        return false;
    }
    for (size_t i = 0; i < next->count; i++) {
        if (strcmp(next->v[i].source, m->source) == 0 &&
            strcmp(next->v[i].owner, m->owner) == 0) {
            return false;
        }
    }
    return true;
}

static void add_unmounted_volume(struct proposal *p,
                                 const struct scheduler_change *c,
                                 const struct plug_mount *m)
{
    mu_auto_free char *text = mu_xasprintf(
        "%s no longer gets the volume %s at %s. The data stays until 'muster volume "
        "delete', and 'muster volume copy' can bring it into another volume.",
        c->app_id, m->source, m->target);
    /* A user who removes a mount from the file means that. But the bridge form drops
     * volumes that the file still names. */
    bool leaves_form = plug_has_private_form(c->from) && !plug_has_private_form(c->to);
    hazards_add(&p->hazards, &(struct mu_hazard){.kind = MU_HAZARD_UNMOUNTED_VOLUME,
                                                 .needs_force = leaves_form,
                                                 .app_id = c->app_id,
                                                 .path = m->target,
                                                 .text = text});
}

static void find_losses_of(const struct scheduler *s,
                           struct proposal *p,
                           const struct scheduler_change *c)
{
    PLUG_AUTO_MOUNTS mounts = plug_mounts_of(c->from);
    if (mounts.count == 0) {
        return;
    }
    PLUG_AUTO_MOUNTS next = plug_mounts_of(c->to);
    bool destroys = ends_all_containers(c) && has_started_task(app_get(s, c->app_id));
    bool is_running_service =
        plug_is_compose_service(c->from) && c->to->instances > 0 && !c->to->holds_only;
    for (size_t i = 0; i < mounts.count; i++) {
        const struct plug_mount *m = &mounts.v[i];
        if (!m->is_writable) {
            continue;
        }
        if (destroys && m->kind == PLUG_MOUNT_ANONYMOUS &&
            !plug_is_temporary_path(c->to, &next, m->target)) {
            add_anonymous_loss(p, c, m);
        } else if (is_running_service && is_unmounted(m, &next)) {
            add_unmounted_volume(p, c, m);
        }
    }
}

void losses_find(const struct scheduler *s, struct proposal *p)
{
    for (size_t i = 0; i < p->deployment->change_count; i++) {
        const struct scheduler_change *c = &p->deployment->changes[i];
        if (c->from != NULL && c->to != NULL) {
            find_losses_of(s, p, c);
        }
    }
}
