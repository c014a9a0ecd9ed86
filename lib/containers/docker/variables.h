/* Replaces the references to stored variables (apps/project_secrets.h) in a container's
 * environment and command. A value is inserted as text, and is not searched for further
 * references. A reference without a value stays as it is. Pure. */
#ifndef DKR_VARIABLES_H
#define DKR_VARIABLES_H

#include <muster/error.h>
#include <muster/kind/containerizer.h>

#include "description.h"

/* Change the environment and the command of the description. Errors quote no value. */
MU_NODISCARD int dkr_variables_fill(const struct mu_container_spec *spec,
                                    struct dkr_description *d,
                                    struct mu_error *err);
/* Return the runtime's error, or a replacement if that error may quote a value. */
const char *dkr_variables_hide(const struct mu_task_info *task, const char *error);

#endif
