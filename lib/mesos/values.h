/* Creates and prints the values that resources and attributes have. Any thread may call
 * these functions. */
#ifndef MU_MESOS_VALUES_H
#define MU_MESOS_VALUES_H

#include <muster/resources.h>

#include "mesos/values.pb-c.h"

/* milli is in thousandths. */
Mesos__V1__Value__Scalar *mesos_scalar_create(int64_t milli);
Mesos__V1__Value__Ranges *mesos_ranges_create(const struct mu_range *v, size_t count);
Mesos__V1__Value__Set *mesos_set_create(char *const *items, size_t count);

/* Append the text that Mesos prints: 0.5, [1-5, 7-8] or {a, b}. */
void mesos_scalar_format(const Mesos__V1__Value__Scalar *m, struct mu_buf *out);
void mesos_ranges_format(const Mesos__V1__Value__Ranges *m, struct mu_buf *out);
void mesos_set_format(const Mesos__V1__Value__Set *m, struct mu_buf *out);

#endif
