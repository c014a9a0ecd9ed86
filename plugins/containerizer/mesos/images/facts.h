/* The interfaces through which other plugins learn about this host's images: what an
 * image declares (interfaces/image_facts.h), and where the store is
 * (interfaces/supplies.h). Loop thread only. */
#ifndef NAT_IMAGES_FACTS_H
#define NAT_IMAGES_FACTS_H

#include "instance.h"
#include "interfaces/image_facts.h"
#include "interfaces/supplies.h"

extern const struct plug_facts_calls nat_facts_calls;
extern const struct plug_engine_dirs_calls nat_dirs_calls;

void nat_facts_stop(struct nat_instance *n);

#endif
