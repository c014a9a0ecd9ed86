/* Applies the "wishes" of an app, which are its settings in `container.linuxInfo`. An app
 * can ask for capabilities or a seccomp profile that differ from the agent's flags. */
#ifndef NAT_WISHES_H
#define NAT_WISHES_H

#include <muster/task.h>

#include "confine.h"

/* Return true if the app asks for its own capabilities or seccomp settings. */
bool nat_confine_is_asked(const struct mu_container_info *c);
/* Merge the wishes with the flags. is_root: the task's user is root. Fails if the app
 * asks for more than it may have, or if its profile cannot be read. Blocks. The caller
 * releases *out, also after an error. */
MU_NODISCARD int nat_confine_for_task(const struct nat_confine *flags,
                                      const struct mu_container_info *c,
                                      bool is_root,
                                      struct nat_confine *out,
                                      struct mu_error *err);

#endif
