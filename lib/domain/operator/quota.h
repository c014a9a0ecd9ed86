/* Weights and quotas of roles, as operators set them. docs/mesos/fair-sharing.md
 * explains what they mean. These functions keep all lists sorted by name, and do no I/O.
 */
#ifndef MU_DOMAIN_OPERATOR_QUOTA_H
#define MU_DOMAIN_OPERATOR_QUOTA_H

#include <stddef.h>
#include <stdint.h>

struct role_weight {
    char *role;
    uint64_t weight_milli;
};
struct role_weights {
    struct role_weight *v;
    size_t count, cap;
};
void role_weights_release(struct role_weights *w);
/* The old content of dst is freed. */
void role_weights_copy(struct role_weights *dst, const struct role_weights *src);
/* Set the weight of the role. If the list does not contain the role, add the role. */
void role_weights_set(struct role_weights *w, const char *role, uint64_t weight_milli);

struct quota_item {
    char *name;              /* of a resource, such as "cpus" */
    int64_t guarantee_milli; /* 0: none */
    int64_t limit_milli;     /* INT64_MAX: none */
};
struct role_quota {
    char *role;
    struct quota_item *v; /* empty: the role has no quota */
    size_t count, cap;
};
struct role_quotas {
    struct role_quota *v;
    size_t count, cap;
};
void role_quotas_release(struct role_quotas *q);
/* The old content of dst is freed. */
void role_quotas_copy(struct role_quotas *dst, const struct role_quotas *src);
/* Return the quota of the role, or NULL. */
struct role_quota *role_quotas_find(const struct role_quotas *q, const char *role);
/* Return the quota of the role. If the role has no quota yet, add an empty quota. */
struct role_quota *role_quotas_add(struct role_quotas *q, const char *role);
void role_quotas_remove(struct role_quotas *q, const char *role);
/* Return the item for the resource `name`. If there is no such item yet, add an item
 * without a guarantee and without a limit. */
struct quota_item *role_quota_item(struct role_quota *q, const char *name);

#endif
