/* Copies a local file into the sandbox. */
#ifndef MU_AGENT_DRIVER_FETCH_COPY_H
#define MU_AGENT_DRIVER_FETCH_COPY_H

#include "agent/driver/fetch/board.h"

/* The path that a URI such as file:///etc/hosts names, or NULL if the URI is not a local
 * file. The result points into uri. */
const char *copy_local_path(const char *uri);
MU_NODISCARD int copy_file(struct fetch_board *b,
                           const char *path,
                           const char *name,
                           struct mu_error *err);

#endif
