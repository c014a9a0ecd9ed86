/* What a loaded plugin declares about itself, whichever ABI it was compiled for. A plugin
 * from before ABI 0.11 declares nothing, so the table in flags/defaults.h answers for
 * Muster's own. Main thread. */
#ifndef MU_LOADER_DECLARED_H
#define MU_LOADER_DECLARED_H

#include <muster/buf.h>
#include <muster/plugin.h>

bool declared_trait(const struct mu_plugin *p, enum mu_plugin_traits trait);
/* NULL: the plugin names no such flag. */
const char *declared_address_flag(const struct mu_plugin *p);
/* Let the plugin check its flags. Returns false if it has appended lines to errors. */
bool declared_check_flags(const struct mu_plugin *p,
                          const struct mu_flags *values,
                          const struct mu_setup *setup,
                          struct mu_buf *errors);

#endif
