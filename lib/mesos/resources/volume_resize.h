/* Reads the operations that change the size of a persistent volume. Schedulers send them
 * in an ACCEPT, and operators send them as calls. Any thread may call these functions. */
#ifndef MU_MESOS_VOLUME_RESIZE_H
#define MU_MESOS_VOLUME_RESIZE_H

#include "domain/operation.h"
#include "mesos/resources.pb-c.h"

/* Both functions set out->resources and out->resize_milli. The caller sets out->type. On
 * an error, *out is unchanged. */
int mesos_grow_read(const Mesos__V1__Resource *volume,
                    const Mesos__V1__Resource *addition,
                    struct mu_operation *out,
                    struct mu_error *err);
int mesos_shrink_read(const Mesos__V1__Resource *volume,
                      const Mesos__V1__Value__Scalar *subtract,
                      struct mu_operation *out,
                      struct mu_error *err);

#endif
