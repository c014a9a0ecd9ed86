/* Replaces the references to stored variables (apps/project_secrets.h) in a container's
 * environment and command. A value is inserted as text, and is not searched for further
 * references. A reference without a value stays as it is. Pure. */
#ifndef DKR_SETTINGS_VARIABLES_H
#define DKR_SETTINGS_VARIABLES_H

#include <muster/error.h>
#include <muster/kind/containerizer.h>

#include "fields.h"

/* Change the environment and the command in `fields`. Errors quote no value. */
MU_NODISCARD int dkr_variables_fill(const struct mu_container_spec *spec,
                                    struct dkr_fields *fields,
                                    struct mu_error *err);
/* Return the engine's error, or a replacement if that error may quote a value. */
const char *dkr_variables_hide(const struct mu_task_info *task, const char *error);

#endif
