/* See losses.h. */
#include "machine/guards/losses.h"

#include <string.h>

#include "apps/compose/derive.h"
#include "apps/compose/volumes.h"
#include "apps/compose/wording.h"
#include "apps/compose_service.h"
#include "apps/image_repository.h"
#include "apps/mounts/mounts.h"
#include "apps/mounts/writes.h"
#include "base/alloc.h"
#include "machine/apps/same_task.h"
#include "machine/deployments/changes.h"
#include "machine/guards/writing.h"
#include "machine/homes/fit.h"
#include "machine/homes/homes.h"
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
        "deploy its file again.",
        m->target);
    mu_auto_free char *text = mu_xasprintf(
        "This change destroys the data of %s in %s, which is an anonymous volume.%s",
        plug_app_name(c->from), m->target, is_service ? advice : "");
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
    mu_auto_free char *name = plug_volume_name(c->from, m->source);
    mu_auto_free char *text = mu_xasprintf(
        "%s no longer gets the volume %s at %s. The data stays until 'muster volume "
        "delete', and 'muster volume copy' can bring it into another volume.",
        plug_app_name(c->from), name, m->target);
    /* A user who removes a mount from the file means that. But the bridge form drops
     * volumes that the file still names. */
    bool leaves_form = plug_has_private_form(c->from) && !plug_has_private_form(c->to);
    hazards_add(&p->hazards, &(struct mu_hazard){.kind = MU_HAZARD_UNMOUNTED_VOLUME,
                                                 .needs_force = leaves_form,
                                                 .app_id = c->app_id,
                                                 .path = m->target,
                                                 .text = text});
}

static bool has_volume(const struct scheduler *s, const struct plug_mount *m)
{
    for (const struct sched_home *h = homes_first(s, m->owner); h != NULL;
         h = homes_next(s, h)) {
        if (h->state != HOME_GIVEN_UP &&
            home_find_volume(&h->resources, m->source) != NULL) {
            return true;
        }
    }
    return false;
}

static bool has_other_writer(const struct scheduler *s,
                             const struct proposal *p,
                             const char *id,
                             const struct plug_mount *m)
{
    for (const struct mu_omap_entry *e = NULL;
         (e = writing_next_sibling(s, id, e)) != NULL;) {
        if (plug_writes(writing_next(p, e->value), m)) {
            return true;
        }
    }
    return false;
}

/* Could `other` be a relative path of this kind under a new name? */
static bool may_replace(const struct scheduler *s,
                        const struct scheduler_change *c,
                        uint32_t old_kind,
                        const struct plug_mount *other)
{
    if (other->kind != PLUG_MOUNT_DATA || has_volume(s, other)) {
        return false;
    }
    /* The project's files may replace the project's files, as when a directory with
     * configuration is renamed. They cannot replace what only services have written. */
    uint32_t kind = plug_volume_meaning(c->to, other->source).kind;
    return kind == MU_COMPOSE_DATA ||
           (kind == MU_COMPOSE_BOTH && old_kind == MU_COMPOSE_DATA);
}

/* The mount of `next` that would give the service a new directory in place of the data of
 * a relative path of `former`, or NULL. */
static const struct plug_mount *find_replacement(const struct scheduler *s,
                                                 const struct proposal *p,
                                                 const struct scheduler_change *c,
                                                 const struct mu_app *former,
                                                 const struct plug_mount *m,
                                                 const struct plug_mounts *next)
{
    uint32_t old_kind = plug_volume_meaning(former, m->source).kind;
    if (!plug_compose_is_relative(old_kind) || !has_volume(s, m)) {
        return NULL;
    }
    const struct plug_mount *elsewhere = NULL;
    for (size_t i = 0; i < next->count; i++) {
        const struct plug_mount *other = &next->v[i];
        if (!may_replace(s, c, old_kind, other)) {
            continue;
        }
        if (plug_is_same_path(other->target, m->target)) {
            return other;
        }
        if (elsewhere == NULL && other->is_writable &&
            other->origin == PLUG_ORIGIN_HOST_PATH &&
            plug_volume_is_file(other->source) == plug_volume_is_file(m->source)) {
            elsewhere = other;
        }
    }
    /* A rename may change the target too. But a path that another service still writes to
     * has not been renamed. */
    return elsewhere != NULL && !has_other_writer(s, p, former->id, m) ? elsewhere : NULL;
}

static void add_replaced_folder(struct proposal *p,
                                const struct scheduler_change *c,
                                const struct mu_app *former,
                                const struct plug_mount *old,
                                const struct plug_mount *fresh)
{
    const char *before = plug_volume_path(former, old->source);
    const char *after = plug_volume_path(c->to, fresh->source);
    bool is_empty = plug_volume_meaning(c->to, fresh->source).kind == MU_COMPOSE_DATA;
    bool is_renamed = strcmp(former->id, c->app_id) != 0;
    mu_auto_free char *text = mu_xasprintf(
        "%s would get the new%s directory %s at %s, in place of the data of %s%s%s.",
        plug_app_name(c->to), is_empty ? ", empty" : "",
        after != NULL ? after : fresh->source, fresh->target,
        before != NULL ? before : old->source, is_renamed ? " in " : "",
        is_renamed ? plug_app_name(former) : "");
    hazards_add(&p->hazards, &(struct mu_hazard){.kind = MU_HAZARD_REPLACED_FOLDER,
                                                 .needs_force = true,
                                                 .app_id = c->app_id,
                                                 .path = old->target,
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
            const struct plug_mount *fresh = find_replacement(s, p, c, c->from, m, &next);
            if (fresh != NULL) {
                add_replaced_folder(p, c, c->from, m, fresh);
            } else {
                add_unmounted_volume(p, c, m);
            }
        }
    }
}

/* A user who deletes an app means that. But a service may leave its file by mistake. */
static void find_losses_of_orphan(const struct scheduler *s,
                                  struct proposal *p,
                                  const struct scheduler_change *c)
{
    if (!plug_is_compose_service(c->from) || !has_started_task(app_get(s, c->app_id))) {
        return;
    }
    PLUG_AUTO_MOUNTS mounts = plug_mounts_of(c->from);
    for (size_t i = 0; i < mounts.count; i++) {
        if (mounts.v[i].is_writable && mounts.v[i].kind == PLUG_MOUNT_ANONYMOUS) {
            add_anonymous_loss(p, c, &mounts.v[i]);
        }
    }
}

/* `former` is the service of `c` under another name, or after its removal. */
static void find_data_left_behind(const struct scheduler *s,
                                  struct proposal *p,
                                  const struct scheduler_change *c,
                                  const struct mu_app *former)
{
    PLUG_AUTO_MOUNTS mounts = plug_mounts_of(former);
    PLUG_AUTO_MOUNTS next = plug_mounts_of(c->to);
    for (size_t i = 0; i < mounts.count; i++) {
        struct plug_mount m = mounts.v[i];
        if (plug_is_volume_owner(former)) {
            m.target = plug_compose_last_target(former, m.source);
            m.origin = PLUG_ORIGIN_HOST_PATH;
        }
        if (m.target == NULL || !m.is_writable || !is_unmounted(&m, &next)) {
            continue;
        }
        const struct plug_mount *fresh = find_replacement(s, p, c, former, &m, &next);
        if (fresh != NULL && !has_other_writer(s, p, former->id, &m)) {
            add_replaced_folder(p, c, former, &m, fresh);
        }
    }
}

/* Many images write to /data, so the target alone does not show a renamed service.
 * A service that keeps running may only be unselected, which the CLI alone knows. */
static bool is_renamed_to(const struct proposal *p,
                          const struct sched_app *old,
                          const struct mu_app *app)
{
    if (old->def == NULL || !plug_is_compose_service(old->def) ||
        plug_is_volume_owner(old->def) || old->def->image == NULL || app->image == NULL) {
        return false;
    }
    const struct mu_app *next = writing_next(p, old);
    return (next == NULL || plug_is_volume_owner(next)) &&
           plug_is_same_image_repository(old->def->image, app->image);
}

static void find_losses_of_newcomer(const struct scheduler *s,
                                    struct proposal *p,
                                    const struct scheduler_change *c)
{
    if (c->from != NULL) {
        find_data_left_behind(s, p, c, c->from);
    }
    for (const struct mu_omap_entry *e = NULL;
         (e = writing_next_sibling(s, c->app_id, e)) != NULL;) {
        const struct sched_app *other = e->value;
        if (is_renamed_to(p, other, c->to)) {
            find_data_left_behind(s, p, c, other->def);
        }
    }
}

/* Does a file add the service, or bring it back? */
static bool is_newcomer(const struct proposal *p, const struct scheduler_change *c)
{
    return plug_has_instances(c->to) && plug_is_compose_service(c->to) &&
           (c->from == NULL || plug_is_volume_owner(c->from)) &&
           writing_is_declared(p, c->app_id) && !p->command->is_rollback;
}

void losses_find(const struct scheduler *s, struct proposal *p)
{
    for (size_t i = 0; i < p->deployment->change_count; i++) {
        const struct scheduler_change *c = &p->deployment->changes[i];
        if (is_newcomer(p, c)) {
            find_losses_of_newcomer(s, p, c);
        } else if (c->from != NULL && c->to != NULL) {
            find_losses_of(s, p, c);
        } else if (c->from != NULL && p->command->declared.count > 0 &&
                   !p->command->is_rollback) {
            find_losses_of_orphan(s, p, c);
        }
    }
}
