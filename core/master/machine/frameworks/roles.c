/* See roles.h. */
#include "master/machine/frameworks/roles.h"

#include <string.h>

#include "domain/role.h"
#include "master/machine/effects.h"
#include "master/machine/offers/allocator/allocator.h"
#include "master/machine/offers/offers.h"
#include "master/machine/structs.h"

#define ROLES_MAX 1000

struct master_roles master_framework_roles(const struct mu_framework_info *info)
{
    static const char *const any = "*";
    if ((info->capabilities & MU_CAP_MULTI_ROLE) != 0) {
        return (struct master_roles){(const char *const *)info->roles.v,
                                     info->roles.count};
    }
    bool is_given = info->role != NULL && info->role[0] != '\0';
    return (struct master_roles){is_given ? (const char *const *)&info->role : &any, 1};
}

static bool has_role(struct master_roles roles, const char *role)
{
    for (size_t i = 0; i < roles.count; i++) {
        if (strcmp(roles.v[i], role) == 0) {
            return true;
        }
    }
    return false;
}

int master_roles_check(const struct mu_framework_info *info,
                       const struct mu_strings *suppressed,
                       struct mu_error *err)
{
    bool has_many = (info->capabilities & MU_CAP_MULTI_ROLE) != 0;
    if (has_many && info->role != NULL && info->role[0] != '\0') {
        return mu_fail(err, MU_E_INVALID,
                       "'FrameworkInfo.role' must not be set when the framework is "
                       "MULTI_ROLE capable");
    }
    if (!has_many && info->roles.count > 0) {
        return mu_fail(err, MU_E_INVALID,
                       "'FrameworkInfo.roles' must not be set when the framework is not "
                       "MULTI_ROLE capable");
    }
    struct master_roles roles = master_framework_roles(info);
    if (roles.count > ROLES_MAX) {
        return mu_fail(err, MU_E_INVALID, "'FrameworkInfo.roles' has more than %d roles",
                       ROLES_MAX);
    }
    for (size_t i = 0; i < roles.count; i++) {
        int status = mu_role_check(roles.v[i], err);
        if (status < 0) {
            return mu_wrap(err, status, "'FrameworkInfo.%s' is not a valid role",
                           has_many ? "roles" : "role");
        }
        if (has_role((struct master_roles){roles.v, i}, roles.v[i])) {
            return mu_fail(err, MU_E_INVALID,
                           "'FrameworkInfo.roles' contains the role '%.200s' twice",
                           roles.v[i]);
        }
    }
    /* A list with more than ROLES_MAX entries must contain duplicates or invalid roles.
     * Refuse the list at once, because checking each entry against all roles would be
     * slow. */
    if (suppressed->count > ROLES_MAX) {
        return mu_fail(err, MU_E_INVALID, "More than %d roles are suppressed", ROLES_MAX);
    }
    for (size_t i = 0; i < suppressed->count; i++) {
        if (!has_role(roles, suppressed->v[i])) {
            return mu_fail(err, MU_E_INVALID,
                           "The suppressed role '%.200s' is not a role of the framework",
                           suppressed->v[i]);
        }
    }
    return 0;
}

void master_roles_changed(struct master *m, struct master_framework *f)
{
    struct master_roles roles = master_framework_roles(&f->info);
    mu_list_each_safe (struct master_offer, o, &f->offers, of_framework) {
        if (!has_role(roles, allocator_seat_role(o->seat))) {
            master_offer_rescind(m, o);
        }
    }
    allocator_set_roles(&m->leadership->allocator, &f->alloc, roles.v, roles.count);
}

void master_roles_suppress(struct master *m,
                           struct master_framework *f,
                           const struct mu_strings *suppressed)
{
    struct allocator *al = &m->leadership->allocator;
    /* Each call below looks at all roles, so the usual case takes only one. */
    if (suppressed->count == 0) {
        allocator_unsuppress(al, &f->alloc, NULL);
        return;
    }
    struct master_roles roles = master_framework_roles(&f->info);
    const struct master_roles to_suppress = {(const char *const *)suppressed->v,
                                             suppressed->count};
    for (size_t i = 0; i < roles.count; i++) {
        if (has_role(to_suppress, roles.v[i])) {
            allocator_suppress(al, &f->alloc, roles.v[i]);
        } else {
            allocator_unsuppress(al, &f->alloc, roles.v[i]);
        }
    }
}

bool master_framework_knows_gpus(const struct master_framework *f)
{
    /* The other frameworks of this process have MU_CAP_MUSTER. */
    return (f->info.capabilities & MU_CAP_GPU_RESOURCES) != 0 ||
           (f->is_own && (f->info.capabilities & MU_CAP_MUSTER) == 0);
}

void master_constraints_changed(struct master *m,
                                struct master_framework *f,
                                const struct mu_msg *msg)
{
    offer_constraints_unref(f->constraints);
    f->constraints =
        msg->constraints != NULL ? offer_constraints_ref(msg->constraints) : NULL;
    bool takes_all = f->constraints == NULL && master_framework_knows_gpus(f);
    f->alloc.takes_shared = (f->info.capabilities & MU_CAP_SHARED_RESOURCES) != 0;
    allocator_set_choosy(&m->leadership->allocator, &f->alloc, !takes_all);
}

/* Call `change` for each role that the message names, or once for all roles. As in Mesos,
 * the whole message is dropped if the framework does not have one of the roles. */
static void for_each_role(struct master *m,
                          struct master_framework *f,
                          const struct mu_msg *msg,
                          void (*change)(struct allocator *al,
                                         struct alloc_framework *f,
                                         const char *role))
{
    struct allocator *al = &m->leadership->allocator;
    struct master_roles roles = master_framework_roles(&f->info);
    for (size_t i = 0; i < msg->roles.count; i++) {
        if (msg->roles.count > ROLES_MAX || !has_role(roles, msg->roles.v[i])) {
            master_count(m, COUNT_DROPPED_MESSAGES);
            return;
        }
    }
    for (size_t i = 0; i < msg->roles.count; i++) {
        change(al, &f->alloc, msg->roles.v[i]);
    }
    if (msg->roles.count == 0) {
        change(al, &f->alloc, NULL);
    }
}

void master_on_revive(struct master *m,
                      struct master_framework *f,
                      const struct mu_msg *msg)
{
    f->wants_few = f->is_own && msg->latest_state == 1;
    for_each_role(m, f, msg, allocator_revive);
}

void master_on_suppress(struct master *m,
                        struct master_framework *f,
                        const struct mu_msg *msg)
{
    for_each_role(m, f, msg, allocator_suppress);
}
