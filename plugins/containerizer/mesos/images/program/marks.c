#include "marks.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "helper/inside.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "rootfs/merged.h"
#include "tree.h"

/* Returns -1 if a later entry has removed or replaced the directory. */
static int open_dir(int root, const char *path)
{
    int found = nat_inside_open(root, path[0] == '\0' ? "/" : path);
    int fd = found < 0 ? -1 : openat(found, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    plug_close(found);
    return fd;
}

static int inherit(int dir, const char *path, const struct mu_strings *lower)
{
    struct stat st;
    int below = nat_merged_open(lower, path);
    bool is_dir = below >= 0 && fstat(below, &st) == 0 && S_ISDIR(st.st_mode);
    plug_close(below);
    return is_dir && (fchown(dir, st.st_uid, st.st_gid) < 0 ||
                      fchmod(dir, st.st_mode & 07777) < 0)
               ? -1
               : 0;
}

/* Without `lower`, apply the marks IMG_OPAQUE, and otherwise the marks IMG_IMPLICIT. */
static int apply_marks(const char *report,
                       const char *layer,
                       const struct mu_strings *lower,
                       bool *out_has_implicit,
                       struct mu_error *err)
{
    FILE *file = fopen(report, "re");
    int root = file == NULL ? -1 : open(layer, O_PATH | O_DIRECTORY | O_CLOEXEC);
    int rc = root < 0 ? -errno : 0;
    char *record = NULL;
    size_t size = 0;
    while (rc == 0 && file != NULL && getdelim(&record, &size, '\0', file) > 0) {
        *out_has_implicit |= record[0] == IMG_IMPLICIT;
        bool is_wanted = record[0] == (lower == NULL ? IMG_OPAQUE : IMG_IMPLICIT);
        int dir = is_wanted ? open_dir(root, record + 1) : -1;
        if (dir >= 0 &&
            (lower == NULL ? fsetxattr(dir, "trusted.overlay.opaque", "y", 1, 0)
                           : inherit(dir, record + 1, lower)) < 0) {
            rc = -errno;
        }
        plug_close(dir);
    }
    if (file != NULL) {
        rc = rc == 0 && !feof(file) ? -EIO : rc;
        (void)fclose(file); /* nothing was written */
    }
    free(record);
    plug_close(root);
    return rc < 0 ? mu_fail(err, rc, "finish the directories of a layer: %s",
                            mu_strerror(rc))
                  : 0;
}

int img_marks_hide(const char *report,
                   const char *layer,
                   bool *out_has_implicit,
                   struct mu_error *err)
{
    *out_has_implicit = false;
    return apply_marks(report, layer, NULL, out_has_implicit, err);
}

int img_marks_inherit(const char *report,
                      const char *layer,
                      const struct mu_strings *lower,
                      struct mu_error *err)
{
    bool has_implicit = false;
    return apply_marks(report, layer, lower, &has_implicit, err);
}
