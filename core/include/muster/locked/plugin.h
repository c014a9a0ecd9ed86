/* The locked interface: for plugins that need more than the stable ABI gives.
 *
 * A locked plugin may include <muster/locked/...> and the headers of lib/. These change
 * with every release, so the loader accepts the plugin only if it was compiled from the
 * same headers as the daemon. All other rules of <muster/plugin.h> hold: the plugin
 * exports one symbol, and uses no symbol of the executable. It links lib/ statically.
 *
 * Begin the descriptor with MU_LOCKED_HEAD in place of MU_PLUGIN_HEAD. Include this
 * header only in the file of the descriptor, because the id changes often. */
#ifndef MU_LOCKED_PLUGIN_H
#define MU_LOCKED_PLUGIN_H

#include <muster/locked/build_id.h>
#include <muster/plugin.h>

#define MU_LOCKED_HEAD MU_PLUGIN_HEAD, .build_id = MU_BUILD_ID

#endif
