/* See private.h. */
#include "agent/driver/disk/private.h"

#include <string.h>
#include <sys/stat.h>

#include "base/alloc.h"
#include "containers/private_dirs.h"
#include "system/file.h"

int private_make_dirs(const char *private_dir, const char *path, struct mu_error *err)
{
    mu_auto_free char *parent =
        mu_xstrndup(private_dir, (size_t)(strrchr(private_dir, '/') - private_dir));
    int rc = parent[0] != '\0' ? file_make_dirs(parent, 0755, err) : 0;
    /* It is private from the start, because a user who once has a descriptor of a
     * directory below it keeps the access. The next call reports a failure. */
    (void)mkdir(private_dir, 0700);
    rc = rc < 0 ? rc : file_make_dirs(path, 0755, err);
    if (rc < 0) {
        return rc;
    }
    /* It may have existed, or the cleaner may have removed it while it was empty. */
    rc = plug_private_dir_close(private_dir);
    return rc < 0 ? mu_fail(err, rc, "close '%s' to other users: %s", private_dir,
                            mu_strerror(rc))
                  : 0;
}
