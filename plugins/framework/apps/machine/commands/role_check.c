/* See role_check.h. The error messages begin with the words of Marathon's messages. */
#include "machine/commands/role_check.h"

#include <string.h>

#include "base/alloc.h"
#include "domain/role.h"
#include "domain/texts.h"
#include "machine/apps/same_task.h"
#include "machine/emit.h"
#include "machine/homes/homes.h"
#include "machine/machine.h"
#include "machine/roles.h"

void role_index_groups(struct proposal *p)
{
    struct mu_strings *const lists[] = {&p->command->lenient_groups,
                                        &p->command->enforcing_groups};
    for (size_t i = 0; i < MU_COUNT_OF(lists); i++) {
        for (size_t k = 0; k < lists[i]->count; k++) {
            (void)mu_map_put(&p->enforce_lists, lists[i]->v[k], lists[i]);
        }
    }
}

static bool has_key_with(const struct mu_omap *table, const char *prefix)
{
    const struct mu_omap_entry *e = mu_omap_lower_bound(table, prefix);
    return e != NULL && strncmp(e->key, prefix, strlen(prefix)) == 0;
}

bool role_group_exists(const struct scheduler *s, const char *group)
{
    mu_auto_free char *prefix = mu_xasprintf("%s/", group);
    return mu_omap_get(&s->groups, group) != NULL || has_key_with(&s->groups, prefix) ||
           has_key_with(&s->tree, prefix);
}

bool role_will_be_enforced(const struct scheduler *s,
                           const struct proposal *p,
                           const char *group)
{
    const struct mu_strings *list = mu_map_get(&p->enforce_lists, group);
    const struct sched_mark *mark = mu_omap_get(&s->groups, group);
    return list != NULL ? list == &p->command->enforcing_groups
           : mark != NULL
               ? mark->enforces_role
               : s->cfg.new_groups_enforce_role && !role_group_exists(s, group);
}

/* Can the framework have this role beside its own? */
static int check_other_role(const struct scheduler *s,
                            const char *role,
                            const char *path,
                            struct outcome *o)
{
    o->path = path;
    if (s->cfg.has_remote_master) {
        return mu_fail(
            &o->err, MU_E_INVALID,
            "The role '%.60s' is not available, because 'muster scheduler' has "
            "only the role of its --mesos_role. Start another scheduler for "
            "it, or use the app scheduler of a Muster master.",
            role);
    }
    int rc = mu_role_check(role, &o->err);
    o->path = rc == 0 ? NULL : path;
    return rc;
}

int role_check_group(const struct scheduler *s, const char *group, struct outcome *o)
{
    if (group[0] != '/' || group[1] == '\0' || strchr(group + 1, '/') != NULL) {
        o->path = "/enforceRole";
        return mu_fail(&o->err, MU_E_INVALID,
                       "enforceRole can only be set for top-level groups, and %.150s is "
                       "not top-level",
                       group);
    }
    return check_other_role(s, group + 1, "/enforceRole", o);
}

/* The decoder has kept both roles that the app could get. */
static void drop_other_roles(struct scheduler *s, const char *role, struct mu_app *app)
{
    struct mu_strings kept = {0};
    for (size_t i = 0; i < app->accepted_roles.count; i++) {
        const char *r = app->accepted_roles.v[i];
        if (strcmp(r, "*") == 0 || strcmp(r, role) == 0) {
            mu_strings_add(&kept, r);
        } else {
            emit_log(
                s, MU_WARN,
                "a role was dropped from acceptedResourceRoles, because the app does "
                "not have it: app=%s role=%s",
                app->id, r);
        }
    }
    mu_strings_release(&app->accepted_roles);
    app->accepted_roles = kept;
    app->has_accepted_roles = kept.count > 0;
}

/* A reservation cannot move to another role, and destroying it would destroy the data. */
static int
check_homes_stay(const struct scheduler *s, const struct mu_app *app, struct outcome *o)
{
    for (const struct sched_home *h = homes_first(s, app->id); h != NULL;
         h = homes_next(s, h)) {
        mu_auto_free char *role = roles_of_home(s, h);
        if (h->state != HOME_GIVEN_UP && strcmp(role, roles_of_app(s, app)) != 0) {
            o->path = "/role";
            return mu_fail(
                &o->err, MU_E_INVALID,
                "It is not possible to change the role for existing "
                "reservations. With force=true, the existing instances keep "
                "their data and the role %.40s, and only new ones get the role "
                "%.40s.",
                role, roles_of_app(s, app));
        }
    }
    return 0;
}

static int count_role(const struct scheduler *s,
                      struct proposal *p,
                      const char *role,
                      struct outcome *o)
{
    if (mu_omap_get(&s->roles.used, role) != NULL) {
        return 0;
    }
    (void)mu_map_put(&p->new_roles, role, p);
    if (s->roles.used.count + p->new_roles.count <= SCHED_ROLES_MAX) {
        return 0;
    }
    o->path = "/role";
    return mu_fail(&o->err, MU_E_INVALID,
                   "The apps may have %u roles at most. Use a role that exists.",
                   SCHED_ROLES_MAX);
}

int role_settle_app(struct scheduler *s,
                    struct proposal *p,
                    const struct mu_app *old,
                    struct mu_app *app,
                    struct outcome *o)
{
    mu_auto_free char *name = roles_group_name(app->id);
    mu_auto_free char *group = name != NULL ? mu_xasprintf("/%s", name) : NULL;
    bool is_enforced = group != NULL && role_will_be_enforced(s, p, group);
    if (app->role == NULL && is_enforced) {
        mu_text_set(&app->role, old != NULL ? old->role : name);
    }
    const char *role = app->role != NULL ? app->role : s->cfg.role;
    if (name != NULL && app->has_accepted_roles &&
        (old == NULL || !app_same_scheduling(old, app))) {
        drop_other_roles(s, role, app);
    }
    if (old != NULL && strcmp(role, old->role != NULL ? old->role : s->cfg.role) == 0) {
        return 0;
    }
    bool is_default = strcmp(role, s->cfg.role) == 0 || strcmp(role, "*") == 0;
    if (!texts_equal(role, name) && (is_enforced || !is_default)) {
        o->path = "/role";
        return mu_fail(&o->err, MU_E_INVALID, "got %.80s, expected one of: [%.80s]", role,
                       is_enforced ? name : s->cfg.role);
    }
    int rc = is_default ? 0 : check_other_role(s, role, "/role", o);
    rc = rc == 0 && !is_default ? count_role(s, p, role, o) : rc;
    bool changes_homes = old != NULL && app->disk_count > 0 && !p->command->force;
    return rc == 0 && changes_homes ? check_homes_stay(s, app, o) : rc;
}
