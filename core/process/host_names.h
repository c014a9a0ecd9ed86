/* Chooses the host names under which this process answers: see --http_host_names.
 *
 * Main thread, at the start. */
#ifndef MU_PROCESS_HOST_NAMES_H
#define MU_PROCESS_HOST_NAMES_H

#include "flags/options.h"

struct http_server;

/* Append a line to errors for each item of the flag that is no host name. */
MU_NODISCARD int host_names_check(const struct mu_flags *core, struct mu_buf *errors);
void host_names_apply(const struct options *o, struct http_server *http);

#endif
