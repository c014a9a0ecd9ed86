/* Converts labels and the attributes of agents. Any thread may call these functions. */
#ifndef MU_MESOS_LABELS_H
#define MU_MESOS_LABELS_H

#include <muster/task.h>

#include "mesos/values.pb-c.h"

/* Append the labels to out. NULL is accepted. A label without a value gets the empty
 * string. */
void mesos_labels_read(const Mesos__V1__Labels *m, struct mu_pairs *out);
/* Returns NULL if there are no pairs, because Mesos leaves out empty labels. */
Mesos__V1__Labels *mesos_labels_create(const struct mu_pairs *pairs);

/* Append the attributes to out. We store their values as strings, as in the flag
 * --attributes: "3" is a scalar, and "[1-5]" is a list of ranges. */
void mesos_attributes_read(Mesos__V1__Attribute *const *v,
                           size_t count,
                           struct mu_pairs *out);
/* Create the attributes of a message. */
void mesos_attributes_write(const struct mu_pairs *pairs,
                            size_t *out_count,
                            Mesos__V1__Attribute ***out);

#endif
