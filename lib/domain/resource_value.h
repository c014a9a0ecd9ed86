/* Arithmetic on the value of one resource entry, which is a scalar, ranges or a set.
 * These functions ignore the entry's name and role.
 *
 * Values are always in normal form: a scalar is not negative. Ranges are sorted, and
 * there is a gap between them. The items of a set are sorted and unique. The functions
 * expect two values in normal form and of the same type. The entry owns its arrays. These
 * functions do no I/O. */
#ifndef MU_DOMAIN_RESOURCE_VALUE_H
#define MU_DOMAIN_RESOURCE_VALUE_H

#include <muster/resources.h>

void resource_value_release(struct mu_resource *r);
/* Copy the value. dst must not have a value yet. */
void resource_value_copy(struct mu_resource *dst, const struct mu_resource *src);
bool resource_value_empty(const struct mu_resource *r);
bool resource_value_equal(const struct mu_resource *a, const struct mu_resource *b);
bool resource_value_contains(const struct mu_resource *whole,
                             const struct mu_resource *part);
/* Can the sum be represented without an overflow? */
bool resource_value_can_add(const struct mu_resource *a, const struct mu_resource *b);
void resource_value_add(struct mu_resource *dst, const struct mu_resource *more);
/* Subtract `less` from dst, which must contain `less`. */
void resource_value_subtract(struct mu_resource *dst, const struct mu_resource *less);
/* Is v in one of the ranges? */
bool resource_value_has(const struct mu_resource *r, uint64_t v);

#endif
