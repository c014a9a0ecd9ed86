/* See one_port.h. */
#include "join/one_port.h"

#include <errno.h>
#include <unistd.h>

#include "base/alloc.h"
#include "join/as_owner.h"
#include "system/file.h"

#define ONE_PORT_FILE "%s/one-port"

bool one_port_is_set(const char *dir)
{
    mu_auto_free char *path = dir != NULL ? mu_xasprintf(ONE_PORT_FILE, dir) : NULL;
    return path != NULL && access(path, F_OK) == 0;
}

int one_port_set(const char *dir, bool is_on, struct mu_error *err)
{
    AS_OWNER_OF(dir);
    mu_auto_free char *path = mu_xasprintf(ONE_PORT_FILE, dir);
    if (is_on) {
        return file_write_text(
            path, "While this file exists, the master leaves Marathon's port free.\n",
            0644, err);
    }
    if (unlink(path) < 0 && errno != ENOENT) {
        return mu_fail(err, -errno, "cannot delete '%s': %s", path, mu_strerror(-errno));
    }
    return file_sync_parent(path, err);
}
