/* Chooses the file for a URI. The fetcher's working directory is the sandbox, and all
 * names are relative to it. */
#ifndef MU_AGENT_DRIVER_FETCH_TARGET_H
#define MU_AGENT_DRIVER_FETCH_TARGET_H

#include <muster/error.h>
#include <muster/task.h>

/* Choose the file name: the URI's output_file, or else the last part of the URI's path.
 * Create the directories in that name. Fails if the file would not be below the sandbox.
 * The caller frees *out. */
MU_NODISCARD int target_choose(const struct mu_uri *u, char **out, struct mu_error *err);

#endif
