/* The roles of a framework: which ones it has, and for which of them it wants offers. */
#ifndef MU_MASTER_MACHINE_FRAMEWORKS_ROLES_H
#define MU_MASTER_MACHINE_FRAMEWORKS_ROLES_H

#include "master/machine/structs.h"

struct master_roles {
    const char *const *v; /* borrowed from the FrameworkInfo */
    size_t count;
};
/* A framework without the capability MULTI_ROLE has one role, which can be "*". */
struct master_roles master_framework_roles(const struct mu_framework_info *info);
/* Check that the roles in info are valid, and that they include each role in
 * `suppressed`. */
int master_roles_check(const struct mu_framework_info *info,
                       const struct mu_strings *suppressed,
                       struct mu_error *err);
/* The roles in f->info have changed. Offers for roles that f has left are rescinded. */
void master_roles_changed(struct master *m, struct master_framework *f);
/* Make no offers for these roles, and make offers for all others. */
void master_roles_suppress(struct master *m,
                           struct master_framework *f,
                           const struct mu_strings *suppressed);
/* As in Mesos, agents with GPUs are kept for frameworks that know about GPUs: those with
 * the capability GPU_RESOURCES, and the app scheduler of this process. */
bool master_framework_knows_gpus(const struct master_framework *f);
/* Take the offer constraints from msg, which is SUBSCRIBE or UPDATE_FRAMEWORK, and store
 * them in f. They restrict which agents are offered to f. */
void master_constraints_changed(struct master *m,
                                struct master_framework *f,
                                const struct mu_msg *msg);
void master_on_revive(struct master *m,
                      struct master_framework *f,
                      const struct mu_msg *msg);
void master_on_suppress(struct master *m,
                        struct master_framework *f,
                        const struct mu_msg *msg);

#endif
