/* Reads the hooks of a container from its parameters. Pure.
 *
 * The parameter `hook` begins a hook, and says when it runs. The parameters hook-arg,
 * hook-env, hook-user, hook-workdir and hook-privileged behind it describe its program.
 */
#ifndef DKR_SETTINGS_HOOKS_H
#define DKR_SETTINGS_HOOKS_H

#include <muster/task.h>

#include "containers/docker/fields.h"

#define DKR_POST_START "post-start"
#define DKR_PRE_STOP "pre-stop"

/* MU_E_INVALID: err names the wrong parameter. */
MU_NODISCARD int dkr_hooks_check(const struct mu_pairs *parameters, struct mu_error *err);
/* Find a hook of this moment by its number, which begins with 1. Return its program, or
 * NULL. Unless `out` is NULL, it gets the other fields of the engine's exec call. */
const char *dkr_hook_find(const struct mu_pairs *parameters,
                          const char *moment,
                          unsigned number,
                          struct dkr_fields *out);
/* The time between the stop signal and SIGKILL. False: only the task's grace period
 * counts. */
bool dkr_hooks_kill_after(const struct mu_pairs *parameters, uint64_t *out_ms);

#endif
