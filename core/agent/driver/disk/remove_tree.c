/* See remove_tree.h. */
#include "agent/driver/disk/remove_tree.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "base/alloc.h"
#include "kit/tree.h"

int remove_tree(const char *path, const atomic_bool *is_cancelled, struct mu_error *err)
{
    mu_auto_free char *above = mu_xstrdup(path);
    char *slash = strrchr(above, '/');
    /* Refuse a path directly below "/", where no sandbox can be. A wrong path must not
     * empty the host's disk. */
    if (slash == NULL || slash == above || slash[1] == '\0') {
        return mu_fail(err, MU_E_INVALID, "'%s' is not a directory that can be removed",
                       path);
    }
    *slash = '\0';
    /* From here on, each name is relative to an open directory. So a task that replaces a
     * directory with a link cannot lead the removal to other files. */
    int at = open(above, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (at < 0) {
        /* ENOENT means that the tree and its parent directory are already removed. */
        return errno == ENOENT
                   ? 0
                   : mu_fail(err, -errno, "open '%s': %s", above, mu_strerror(-errno));
    }
    char name[NAME_MAX + 1];
    int rc = plug_tree_remove(at, slash + 1, is_cancelled, name);
    close(at);
    if (rc == -ECANCELED) {
        return mu_fail(err, -ECANCELED, "the agent is stopping");
    }
    /* A volume may hold data that outlives the task, so it is never emptied. */
    if (rc == -EBUSY) {
        return mu_fail(err, rc, "'%s' in '%s' is a mount point: unmount it", name, path);
    }
    return rc == 0
               ? 0
               : mu_fail(err, rc, "remove '%s' in '%s': %s", name, path, mu_strerror(rc));
}
