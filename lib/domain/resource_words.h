/* Writes resources as Mesos does in its error messages: cpus(allocated:
 * dev)(reservations: [(DYNAMIC,dev,ops)]):0.5; mem(allocated: dev):64
 *
 * Operators and the authors of schedulers are used to this form. Muster has no parser for
 * it. Any thread may call this function. */
#ifndef MU_DOMAIN_RESOURCE_WORDS_H
#define MU_DOMAIN_RESOURCE_WORDS_H

#include <muster/resources.h>

/* Append the text for r to `out`. allocated_role is the role of the offer, or NULL if the
 * resources are not part of an offer. */
void resource_words(const struct mu_resources *r,
                    const char *allocated_role,
                    struct mu_buf *out);

#endif
