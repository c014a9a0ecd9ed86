/* Sums of scalar resources, such as all memory that a framework uses. The allocator
 * computes its shares from them, and the API shows them.
 *
 * A sum is an array of integers in thousandths. A table of names, one for each
 * leadership, says which resource belongs to which index. If the array is shorter than
 * the table, the missing values are 0. Resources of all roles are added together. Ranges
 * and sets are left out, because they cannot be added over several agents.
 */
#ifndef MU_DOMAIN_QUANTITIES_H
#define MU_DOMAIN_QUANTITIES_H

#include <muster/resources.h>

struct quantity_names {
    char **v;
    size_t count, cap;
};
void quantity_names_release(struct quantity_names *n);
/* The index of this name, which is added if it is new. */
size_t quantity_place(struct quantity_names *names, const char *name);
/* The index of this name. SIZE_MAX: it is not in the table. */
size_t quantity_find(const struct quantity_names *names, const char *name);

struct quantities {
    int64_t *v;
    size_t count, cap;
};
void quantities_release(struct quantities *q);
int64_t quantities_get(const struct quantities *q, size_t place);
void quantities_put(struct quantities *q, size_t place, int64_t value);
/* Add (sign 1) or subtract (sign -1) the scalars of r. New names are added to names. */
void quantities_add(struct quantities *q,
                    struct quantity_names *names,
                    const struct mu_resources *r,
                    int sign);
/* Add the scalars of r that are not reserved. */
void quantities_add_unreserved(struct quantities *q,
                               struct quantity_names *names,
                               const struct mu_resources *r);
/* Add delta to q, or subtract it (sign -1). Subtract only a delta that was added before.
 * The result is never negative, even if the sum was too large for an int64_t. */
void quantities_shift(struct quantities *q, const struct quantities *delta, int sign);
/* Convert q to unreserved scalars. The old content of out is released. */
void quantities_to_resources(const struct quantities *q,
                             const struct quantity_names *names,
                             struct mu_resources *out);
/* Compute part / total for each resource, and return the largest of these shares, in
 * billionths. */
uint64_t quantities_share_ppb(const struct quantities *part,
                              const struct quantities *total);

#endif
