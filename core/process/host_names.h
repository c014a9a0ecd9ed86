/* Chooses the host names under which this process answers: see --http_host_names.
 *
 * Scripts may reach an existing cluster under any name, so only a new `muster local` is
 * strict by default. A file in its work_dir remembers that. Main thread, at the start. */
#ifndef MU_PROCESS_HOST_NAMES_H
#define MU_PROCESS_HOST_NAMES_H

#include "flags/flags.h"
#include "flags/options.h"

struct http_server;

/* Append a line to errors for each item of the flag that is no host name. */
MU_NODISCARD int host_names_check(const struct mu_flags *core, struct mu_buf *errors);
/* Set --safe_names_on_loopback, before any role writes to the work_dir. */
void host_names_choose(struct flags *flags,
                       const struct options *o,
                       struct mu_buf *warnings);
void host_names_apply(const struct options *o, struct http_server *http);

#endif
