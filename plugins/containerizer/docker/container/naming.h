/* Gives a container the name that its task wishes (containers/compose_labels.h).
 *
 * A container starts under its unique name, because its predecessor may still run. It is
 * renamed when it runs and the name is free. Nothing depends on the success. Loop thread.
 */
#ifndef DKR_CONTAINER_NAMING_H
#define DKR_CONTAINER_NAMING_H

#include "container.h"

/* NULL: the task wishes no name that it may have. The result fits into c->name. */
const char *dkr_naming_wish(const struct dkr_container *c);
/* The container runs. */
void dkr_naming_claim(struct dkr_container *c);
/* The container is removed, so another one of its group can have the name. */
void dkr_naming_pass_on(const struct dkr_container *gone);
/* Refuse a task whose parameters mean a container of the host, if a task has that name.
 * Every deployer can wish any name, and could otherwise stand in for that container. */
MU_NODISCARD int dkr_naming_check(const struct dkr_instance *in,
                                  const struct mu_container_conduct *conduct,
                                  struct mu_error *err);

#endif
