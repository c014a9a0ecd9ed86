/* See writers.h. */
#include "machine/guards/writers.h"

#include <string.h>

#include "apps/compose/wording.h"
#include "apps/compose_service.h"
#include "apps/mounts/mounts.h"
#include "apps/mounts/writes.h"
#include "base/alloc.h"
#include "interfaces/role_check.h"
#include "machine/deployments/changes.h"
#include "machine/guards/sharing.h"
#include "machine/guards/writing.h"
#include "machine/homes/homes.h"
#include "machine/machine.h"
#include "machine/states.h"
#include "machine/tasks/tasks.h"

/* ---- instances ---- */

static bool is_meant_for_many(const struct scheduler_change *c,
                              const struct plug_mount *m)
{
    if (plug_is_compose_service(c->to)) {
        return sharing_allows_replicas(c->to, m);
    }
    return m->is_borrowed || (c->from->instances > 1 && plug_would_write(c->from, m));
}

static void find_second_instance(const struct scheduler_change *c, struct hazards *out)
{
    PLUG_AUTO_MOUNTS mounts = plug_mounts_of(c->to);
    for (size_t i = 0; i < mounts.count; i++) {
        const struct plug_mount *m = &mounts.v[i];
        if (!plug_is_written_data(m) || !m->is_shared || is_meant_for_many(c, m)) {
            continue;
        }
        bool is_service = plug_is_compose_service(c->to);
        mu_auto_free char *text = mu_xasprintf(
            "A second instance of %s could write to the same data at %s, which destroys "
            "most databases.%s",
            plug_app_name(c->to), m->target,
            is_service
                ? " If that is safe, state 'replicas' or ':ro' in the Compose file."
                : "");
        hazards_add(out, &(struct mu_hazard){.kind = MU_HAZARD_SECOND_INSTANCE,
                                             .needs_force = is_service,
                                             .app_id = c->app_id,
                                             .path = m->target,
                                             .text = text});
        return;
    }
}

static size_t count_homes(const struct scheduler *s, const char *id)
{
    size_t count = 0;
    for (const struct sched_home *h = homes_first(s, id); h != NULL;
         h = homes_next(s, h)) {
        count += h->state != HOME_GIVEN_UP;
    }
    return count;
}

/* Under Docker Compose, replicas share their volumes. Returns whether it has found one
 * that they would not share here. */
static bool find_split_volume(const struct scheduler_change *c, struct hazards *out)
{
    PLUG_AUTO_MOUNTS mounts = plug_mounts_of(c->to);
    for (size_t i = 0; i < mounts.count; i++) {
        const struct plug_mount *m = &mounts.v[i];
        if (m->kind != PLUG_MOUNT_DATA || !plug_is_written_data(m) || m->is_shared ||
            sharing_allows_replicas(c->to, m) || !plug_would_write(c->from, m)) {
            continue;
        }
        mu_auto_free char *text = mu_xasprintf(
            "A second replica of %s would get half of the clients, but an empty volume "
            "at "
            "%s.%s",
            plug_app_name(c->to), m->target,
            plug_has_private_form(c->to)
                ? " If that is intended, set 'shared: false' for the path under "
                  "'x-muster.mounts'."
                : "");
        hazards_add(out, &(struct mu_hazard){.kind = MU_HAZARD_SPLIT_DATA,
                                             .needs_force = true,
                                             .app_id = c->app_id,
                                             .path = m->target,
                                             .text = text});
        return true;
    }
    return false;
}

static void find_split_data(const struct scheduler *s,
                            struct proposal *p,
                            const struct scheduler_change *c)
{
    uint32_t before = c->from != NULL ? c->from->instances : 0;
    /* With a role check, the instances replicate, and clients reach only the primary. */
    if (c->to->instances <= before || c->to->disk_count == 0 || c->to->holds_only ||
        plug_has_role_check(c->to)) {
        return;
    }
    size_t homes = count_homes(s, c->app_id);
    if (plug_is_compose_service(c->to) && c->from != NULL && before <= 1 && homes == 1 &&
        find_split_volume(c, &p->hazards)) {
        return;
    }
    /* A file that creates an app states what it wants. */
    if (c->from == NULL && writing_is_declared(p, c->app_id)) {
        return;
    }
    mu_auto_free char *text = mu_xasprintf(
        "More instances of %s mean new, empty volumes. Instances share no data, and "
        "clients "
        "may reach any of them.%s",
        plug_app_name(c->to),
        homes > before
            ? " An instance that was scaled down earlier gets its own old volumes again."
            : "");
    hazards_add(&p->hazards, &(struct mu_hazard){.kind = MU_HAZARD_SPLIT_DATA,
                                                 .app_id = c->app_id,
                                                 .path = "",
                                                 .text = text});
}

void writers_find_instances(const struct scheduler *s, struct proposal *p)
{
    /* A file that states its replicas needs no warning, either. */
    bool may_share = (p->command->accepted_hazards & MU_HAZARD_SECOND_INSTANCE) != 0;
    for (size_t i = 0; i < p->deployment->change_count; i++) {
        const struct scheduler_change *c = &p->deployment->changes[i];
        if (c->to == NULL || c->to->instances <= 1 || c->to->every_host) {
            continue;
        }
        if (!may_share && c->from != NULL && c->from != c->to) {
            find_second_instance(c, &p->hazards);
        }
        find_split_data(s, p, c);
    }
}

/* ---- services ---- */

/* A service that gets a writable mount, or that starts with one. */
struct newcomer {
    const struct scheduler_change *change;
    const struct plug_mount *data;
    const struct deployment *undone; /* by the command; NULL: none */
};

/* A deleted service has recorded nothing, but the deployment that has deleted it knows
 * what ran before. */
static bool returns_to_sharing(const struct newcomer *n, const struct sched_app *other)
{
    const struct deployment *d = n->undone;
    if (d == NULL) {
        return false;
    }
    size_t own = changes_find(d->changes, d->change_count, n->change->app_id);
    size_t theirs = changes_find(d->changes, d->change_count, other->id);
    if (own == d->change_count || !plug_writes(d->changes[own].from, n->data)) {
        return false;
    }
    if (theirs < d->change_count) {
        return plug_writes(d->changes[theirs].from, n->data);
    }
    return plug_writes(other->def, n->data) && other->def->version_ms < d->version_ms;
}

/* `writer` is a definition of `other`. */
static bool may_write_beside(const struct newcomer *n,
                             const struct sched_app *other,
                             const struct mu_app *writer)
{
    return sharing_allows_both(n->change->to, writer, n->data) ||
           returns_to_sharing(n, other);
}

/* Tasks go on writing for a while after their app has stopped or changed. */
static const struct mu_app *find_writing_version(const struct sched_app *a,
                                                 const struct plug_mount *data)
{
    if (plug_writes(a->def, data)) {
        return a->def;
    }
    const struct mu_app *seen = NULL;
    mu_omap_foreach (e, &a->tasks) {
        const struct sched_task *t = e->value;
        if (t->phase == TASK_ENDED || t->def == seen) {
            continue;
        }
        seen = t->def;
        if (plug_would_write(t->def, data)) {
            return t->def;
        }
    }
    return NULL;
}

/* A service whose versions overlap in each release tolerates a second writer. */
static bool needs_data_alone(const struct mu_app *app)
{
    return app != NULL && plug_is_compose_service(app) && app->upgrade.max_over_ppm == 0;
}

bool writers_conflict(const struct mu_app *app, const struct mu_app *other)
{
    PLUG_AUTO_MOUNTS mounts = plug_mounts_of(app);
    for (size_t i = 0; needs_data_alone(other) && i < mounts.count; i++) {
        if (plug_is_written_data(&mounts.v[i]) && plug_would_write(other, &mounts.v[i])) {
            return true;
        }
    }
    return false;
}

static bool is_rival(const struct proposal *p,
                     const struct newcomer *n,
                     const struct sched_app *other)
{
    const struct mu_app *next = writing_next(p, other);
    if (plug_writes(next, n->data)) {
        bool are_declared = writing_is_declared(p, n->change->app_id) &&
                            writing_is_declared(p, other->id);
        return needs_data_alone(next) && !are_declared &&
               !may_write_beside(n, other, next);
    }
    const struct mu_app *writer = find_writing_version(other, n->data);
    if (!plug_has_instances(n->change->to) || !needs_data_alone(writer)) {
        return false;
    }
    /* The data changes hands. A deployment and its rollback keep the two apart only if
     * one stops altogether, and the other one has not been running (planner.h). */
    const struct deployment *d = p->deployment;
    bool is_ordered =
        changes_find(d->changes, d->change_count, other->id) < d->change_count &&
        !plug_has_instances(next) && !plug_has_instances(n->change->from);
    return !is_ordered && !may_write_beside(n, other, writer);
}

static const struct sched_app *
find_rival(const struct scheduler *s, const struct proposal *p, const struct newcomer *n)
{
    for (const struct mu_omap_entry *e = NULL;
         (e = writing_next_sibling(s, n->change->app_id, e)) != NULL;) {
        if (is_rival(p, n, e->value)) {
            return e->value;
        }
    }
    return NULL;
}

static void
add_rival(struct proposal *p, const struct newcomer *n, const struct sched_app *rival)
{
    const char *id = n->change->app_id;
    const char *other = plug_name_beside(n->change->to, rival->id);
    const struct plug_phrase stop =
        plug_has_project(rival->def)
            ? plug_app_command(rival->def, "stop", rival->id)
            : plug_phrase_format("muster app scale %s 0", rival->id + 1);
    mu_auto_free char *advice =
        plug_has_instances(rival->def)
            ? mu_xasprintf("If the data moves, first run '%s'. To share "
                           "it, deploy one Compose file in which both mount it.",
                           stop.s)
            : mu_xasprintf("Wait until %s has stopped.", other);
    mu_auto_free char *text = mu_xasprintf(
        "%s would write to the data at %s while %s does, which destroys most "
        "databases. %s",
        plug_app_name(n->change->to), n->data->target, other, advice);
    hazards_add(
        &p->hazards,
        &(struct mu_hazard){
            .kind = MU_HAZARD_SECOND_SERVICE,
            .needs_force = true,
            .app_id = id,
            .path = n->data->target,
            .text = text,
            .named = {.without = "Another service of the project writes to the same "
                                 "data. It must stop first.",
                      .app_id = rival->id}});
}

static void find_second_service(const struct scheduler *s,
                                struct proposal *p,
                                const struct scheduler_change *c)
{
    const struct deployment *undone = p->command->type == MU_CMD_DEPLOYMENT_STOP
                                          ? deployment_get(s, p->command->ids.v[0])
                                          : NULL;
    bool starts = plug_has_instances(c->to) && !plug_has_instances(c->from);
    PLUG_AUTO_MOUNTS mounts = plug_mounts_of(c->to);
    for (size_t i = 0; i < mounts.count; i++) {
        const struct newcomer n = {c, &mounts.v[i], undone};
        if (!plug_is_written_data(n.data) ||
            (!starts && plug_would_write(c->from, n.data))) {
            continue;
        }
        const struct sched_app *rival = find_rival(s, p, &n);
        if (rival != NULL) {
            add_rival(p, &n, rival);
            return;
        }
    }
}

void writers_find_services(const struct scheduler *s, struct proposal *p)
{
    for (size_t i = 0; i < p->deployment->change_count; i++) {
        const struct scheduler_change *c = &p->deployment->changes[i];
        if (c->to != NULL && !c->to->holds_only && plug_is_compose_service(c->to)) {
            find_second_service(s, p, c);
        }
    }
}
