/* See writers.h. */
#include "machine/guards/writers.h"

#include <string.h>

#include "apps/app_borrows.h"
#include "apps/applying/writers.h"
#include "apps/compose_service.h"
#include "apps/mounts/mounts.h"
#include "base/alloc.h"
#include "machine/deployments/changes.h"
#include "machine/homes/homes.h"
#include "machine/machine.h"
#include "machine/states.h"
#include "machine/tasks/tasks.h"
#include "services/traffic/role_check.h"

/* A service may own a volume that only other services mount. */
static bool is_written_data(const struct plug_mount *m)
{
    return plug_mount_keeps_data(m) && m->origin != PLUG_ORIGIN_VOLUME;
}

/* Would instances of the app write to this data? `app` may be NULL. */
static bool mounts_for_writing(const struct mu_app *app, const struct plug_mount *data)
{
    if (app == NULL || app->holds_only) {
        return false;
    }
    /* This saves listing the mounts of all services for each new volume. */
    if (plug_mount_is_persistent(data) && strcmp(app->id, data->owner) != 0 &&
        !plug_borrows_from(app, data->owner, data->source)) {
        return false;
    }
    PLUG_AUTO_MOUNTS mounts = plug_mounts_of(app);
    for (size_t i = 0; i < mounts.count; i++) {
        if (is_written_data(&mounts.v[i]) && plug_mounts_overlap(&mounts.v[i], data)) {
            return true;
        }
    }
    return false;
}

static bool has_instances(const struct mu_app *app)
{
    return app != NULL && !app->holds_only && (app->instances > 0 || app->every_host);
}

static bool is_writer(const struct mu_app *app, const struct plug_mount *data)
{
    return has_instances(app) && mounts_for_writing(app, data);
}

static bool is_declared(const struct proposal *p, const char *id)
{
    return mu_map_get(&p->command->declared, id) != NULL;
}

/* ---- instances ---- */

static bool is_pin_mount(const struct plug_mount *m)
{
    return m->kind == PLUG_MOUNT_PIN;
}

/* In the private form, a path lacks a pin only if the file calls it `anywhere`. */
static bool is_meant_for_many(const struct mu_app *app, const struct plug_mount *m)
{
    if (m->is_borrowed) {
        return !plug_is_compose_service(app) ||
               mu_pairs_get(&app->labels, PLUG_LABEL_WRITERS) != NULL;
    }
    return m->kind == PLUG_MOUNT_HOST_PATH && plug_has_private_form(app) &&
           !plug_has_mount(app, is_pin_mount);
}

static bool had_several_writers(const struct sched_app *a, const struct plug_mount *data)
{
    for (size_t i = a->versions.count; i-- > 0;) {
        if (a->versions.v[i]->instances > 1 && is_writer(a->versions.v[i], data)) {
            return true;
        }
    }
    return false;
}

static void find_second_instance(const struct sched_app *a,
                                 const struct mu_app *next,
                                 struct hazards *out)
{
    PLUG_AUTO_MOUNTS mounts = plug_mounts_of(next);
    for (size_t i = 0; i < mounts.count; i++) {
        const struct plug_mount *m = &mounts.v[i];
        if (!is_written_data(m) || !m->is_shared || is_meant_for_many(next, m) ||
            had_several_writers(a, m)) {
            continue;
        }
        bool is_service = plug_is_compose_service(next);
        mu_auto_free char *text = mu_xasprintf(
            "A second instance of %s could write to the same data at %s, which destroys "
            "most databases.%s",
            a->id, m->target,
            is_service
                ? " If that is safe, state 'replicas' or ':ro' in the Compose file."
                : "");
        hazards_add(out, &(struct mu_hazard){.kind = MU_HAZARD_SECOND_INSTANCE,
                                             .needs_force = is_service,
                                             .app_id = a->id,
                                             .path = m->target,
                                             .text = text});
        return;
    }
}

/* Under Docker Compose, replicas share all volumes except the anonymous ones. */
static bool is_split_by_scaling(const struct plug_mount *m)
{
    const char *anonymous = PLUG_ANONYMOUS_VOLUME "-";
    return m->kind == PLUG_MOUNT_DATA && is_written_data(m) && !m->is_shared &&
           strncmp(m->source, anonymous, strlen(anonymous)) != 0;
}

static void
find_split_data(const struct sched_app *a, const struct mu_app *next, struct hazards *out)
{
    /* With a role check, the instances replicate, and clients reach only the primary. */
    if (!plug_is_compose_service(next) || plug_has_role_check(next)) {
        return;
    }
    PLUG_AUTO_MOUNTS mounts = plug_mounts_of(next);
    for (size_t i = 0; i < mounts.count; i++) {
        const struct plug_mount *m = &mounts.v[i];
        if (!is_split_by_scaling(m) || !mounts_for_writing(a->def, m) ||
            (a->def->instances == 0 && had_several_writers(a, m))) {
            continue;
        }
        mu_auto_free char *text =
            mu_xasprintf("A second replica of %s would get half of the clients, but an "
                         "empty volume at %s.",
                         a->id, m->target);
        hazards_add(out, &(struct mu_hazard){.kind = MU_HAZARD_UNMOUNTED_VOLUME,
                                             .needs_force = true,
                                             .app_id = a->id,
                                             .path = m->target,
                                             .text = text});
        return;
    }
}

static bool has_one_home(const struct scheduler *s, const char *id)
{
    size_t count = 0;
    for (const struct sched_home *h = homes_first(s, id); h != NULL;
         h = homes_next(s, h)) {
        count += h->state != HOME_GIVEN_UP;
    }
    return count == 1;
}

void writers_find_instances(const struct scheduler *s, struct proposal *p)
{
    /* A file that states its replicas needs no warning, either. */
    bool may_share = (p->command->accepted_hazards & MU_HAZARD_SECOND_INSTANCE) != 0;
    for (size_t i = 0; i < p->deployment->change_count; i++) {
        const struct scheduler_change *c = &p->deployment->changes[i];
        if (c->from == NULL || c->to == NULL || c->to->instances <= 1 ||
            c->to->every_host) {
            continue;
        }
        if (!may_share) {
            find_second_instance(app_get(s, c->app_id), c->to, &p->hazards);
        }
        /* Only the CLI knows whether a file asks for separate volumes (losses.c there).
         */
        if (!is_declared(p, c->app_id) && c->from->instances <= 1 &&
            has_one_home(s, c->app_id)) {
            find_split_data(app_get(s, c->app_id), c->to, &p->hazards);
        }
    }
}

/* ---- services ---- */

/* A service that gets a writable mount, or that starts with one. */
struct newcomer {
    const struct scheduler_change *change;
    const struct sched_app *app; /* NULL: it is new */
    const struct plug_mount *data;
    const struct deployment *undone; /* by the command; NULL: none */
};

static int64_t replaced_at_ms(const struct sched_app *a, size_t index)
{
    return index + 1 < a->versions.count ? a->versions.v[index + 1]->version_ms
                                         : INT64_MAX;
}

/* Do these two versions show that the services may share the data? */
static bool shows_sharing(const struct newcomer *n,
                          size_t own,
                          const struct sched_app *other,
                          size_t theirs)
{
    const struct mu_app *a = n->app->versions.v[own], *b = other->versions.v[theirs];
    if (b->version_ms >= replaced_at_ms(n->app, own) ||
        a->version_ms >= replaced_at_ms(other, theirs) ||
        !mounts_for_writing(a, n->data) || !mounts_for_writing(b, n->data)) {
        return false;
    }
    if (has_instances(a)) {
        return has_instances(b);
    }
    /* A file may declare a service with 0 replicas. It has passed this guard if it came
     * with the other service, or while that one was writing. */
    bool is_first = own == 0 && n->app->releases.v[0].number <= 1;
    return is_first && (b->version_ms == a->version_ms ||
                        (b->version_ms < a->version_ms && has_instances(b)));
}

/* A deleted app has no versions, but the deployment that has deleted it knows the last.
 */
static bool returns_to_sharing(const struct newcomer *n, const struct sched_app *other)
{
    const struct deployment *d = n->undone;
    if (d == NULL) {
        return false;
    }
    size_t at = changes_find(d->changes, d->change_count, n->change->app_id);
    if (at == d->change_count || !is_writer(d->changes[at].from, n->data)) {
        return false;
    }
    for (size_t i = other->versions.count; i-- > 0;) {
        if (other->versions.v[i]->version_ms < d->version_ms) {
            return is_writer(other->versions.v[i], n->data);
        }
    }
    return false;
}

static bool has_shared_before(const struct newcomer *n, const struct sched_app *other)
{
    if (returns_to_sharing(n, other)) {
        return true;
    }
    for (size_t i = n->app != NULL ? n->app->versions.count : 0; i-- > 0;) {
        for (size_t k = other->versions.count; k-- > 0;) {
            if (shows_sharing(n, i, other, k)) {
                return true;
            }
        }
    }
    return false;
}

/* Tasks go on writing for a while after their app has stopped or changed. */
static const struct mu_app *find_writing_version(const struct sched_app *a,
                                                 const struct plug_mount *data)
{
    if (is_writer(a->def, data)) {
        return a->def;
    }
    const struct mu_app *seen = NULL;
    mu_omap_foreach (e, &a->tasks) {
        const struct sched_task *t = e->value;
        if (t->phase == TASK_ENDED || t->def == seen) {
            continue;
        }
        seen = t->def;
        if (mounts_for_writing(t->def, data)) {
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
        if (is_written_data(&mounts.v[i]) && mounts_for_writing(other, &mounts.v[i])) {
            return true;
        }
    }
    return false;
}

static bool is_rival(const struct proposal *p,
                     const struct newcomer *n,
                     const struct sched_app *other)
{
    const struct deployment *d = p->deployment;
    size_t at = changes_find(d->changes, d->change_count, other->id);
    const struct mu_app *next = at < d->change_count ? d->changes[at].to : other->def;
    if (is_writer(next, n->data)) {
        bool are_declared =
            is_declared(p, n->change->app_id) && is_declared(p, other->id);
        return needs_data_alone(next) && !are_declared && !has_shared_before(n, other);
    }
    if (!has_instances(n->change->to) ||
        !needs_data_alone(find_writing_version(other, n->data))) {
        return false;
    }
    /* The data changes hands. A deployment and its rollback keep the two apart only if
     * one stops altogether, and the other one has not been running (planner.h). */
    bool is_ordered =
        at < d->change_count && !has_instances(next) && !has_instances(n->change->from);
    return !is_ordered && !has_shared_before(n, other);
}

static const struct sched_app *
find_rival(const struct scheduler *s, const struct proposal *p, const struct newcomer *n)
{
    const char *id = n->change->app_id;
    size_t len = (size_t)(strrchr(id, '/') + 1 - id);
    mu_auto_free char *group = mu_xstrndup(id, len);
    for (const struct mu_omap_entry *e = mu_omap_lower_bound(&s->apps, group);
         e != NULL && strncmp(e->key, group, len) == 0; e = e->next) {
        if (strchr(e->key + len, '/') == NULL && e->value != n->app &&
            is_rival(p, n, e->value)) {
            return e->value;
        }
    }
    return NULL;
}

static void
add_rival(struct proposal *p, const struct newcomer *n, const struct sched_app *rival)
{
    const char *id = n->change->app_id;
    mu_auto_free char *advice =
        has_instances(rival->def)
            ? mu_xasprintf(
                  "If the data moves, first run 'muster app scale %s 0'. To share "
                  "it, deploy one Compose file in which both mount it.",
                  rival->id + 1)
            : mu_xasprintf("Wait until %s has stopped.", rival->id);
    mu_auto_free char *text = mu_xasprintf(
        "%s would write to the data at %s while %s does, which destroys most "
        "databases. %s",
        id, n->data->target, rival->id, advice);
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
    bool starts = has_instances(c->to) && !has_instances(c->from);
    PLUG_AUTO_MOUNTS mounts = plug_mounts_of(c->to);
    for (size_t i = 0; i < mounts.count; i++) {
        const struct newcomer n = {c, app_get(s, c->app_id), &mounts.v[i], undone};
        if (!is_written_data(n.data) ||
            (!starts && mounts_for_writing(c->from, n.data))) {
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
