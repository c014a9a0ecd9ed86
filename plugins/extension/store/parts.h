/* The parts of <muster/store.h>, on top of the registry's store "plugins". A stored key
 * is the name of a plugin, a slash, and the plugin's key. The leader has all entries in
 * its memory, and changes them when the registry has acknowledged a commit.
 *
 * The core's calls only change the state. A timer then tells the plugins, so they never
 * run inside a step of the master. Loop thread. */
#ifndef STO_PARTS_H
#define STO_PARTS_H

#include <muster/locked/framework.h>
#include <muster/store.h>

#include "base/list.h"
#include "base/omap.h"

/* The owner zeroes this struct, sets the first two members and initializes `commits`. */
struct sto_parts {
    const struct mu_host *host;
    const char *(*plugin_of)(const struct mu_host *host);
    const struct mu_framework_core *core; /* NULL: the registry cannot have this store */
    struct mu_omap parts;                 /* plugin -> struct mu_store */
    struct mu_list commits;               /* without an answer, the oldest first */
    uint64_t token;                       /* of the latest commit */
    bool is_loaded, is_unreadable, is_stopped;
    struct mu_timer *turn;
};

/* The instance of both tables is the struct sto_parts. */
extern const struct mu_store_calls sto_interface;
extern const struct mu_framework_ops sto_owner;

/* Delete all entries of a plugin that does not work with them. As commit(), with the
 * further errors MU_E_NOT_FOUND and MU_E_CONFLICT. */
int sto_wipe(struct sto_parts *p,
             const char *plugin,
             mu_registry_done_cb cb,
             void *arg,
             struct mu_error *err);
/* The last callbacks run before a timer of 0 ms that starts after this call. */
void sto_stop(struct sto_parts *p);
void sto_release(struct sto_parts *p);

#endif
