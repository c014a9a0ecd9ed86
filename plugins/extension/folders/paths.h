/* Single paths below a directory, and lists of them. A task may have made any of these
 * paths, and the record that names them. So every access is an order of
 * containers/volume_files.h, which follows no link. The functions block. Any thread. */
#ifndef FLD_PATHS_H
#define FLD_PATHS_H

#include <muster/journal.h>

#include "apps/mounts/merge.h"
#include "containers/volume_files.h"

enum { FLD_LIST_BYTES_MAX = 32 << 20 };

struct fld_list {
    struct vf_entry *v; /* sorted by path */
    size_t count, cap;
    struct mu_buf bytes; /* the texts of a list that was read */
};

/* The result has no texts. A path that cannot be read has the hash VF_BLOCKED. */
struct vf_entry fld_look(const char *top, const char *path, bool hashes);
int fld_change(const char *top, const struct vf_entry *order, struct mu_error *err);
/* Look at the directory until the merge has its result. */
void fld_merge(const char *top, struct merge *m);
/* Copy the file or link `path`. `goal` has its new path, owner and mode, and `was`. */
int fld_copy(const char *from,
             const char *path,
             const char *to,
             struct vf_entry goal,
             struct mu_error *err);
int fld_read(const char *top, const char *path, struct mu_buf *out, struct mu_error *err);
/* Replace the file if its hash is `was`. */
int fld_write(const char *top,
              const char *path,
              const char *was,
              struct mu_slice bytes,
              struct mu_error *err);

/* The caller releases `out` in any case. */
int fld_list_read(const char *top,
                  const char *path,
                  struct fld_list *out,
                  struct mu_error *err);
int fld_list_write(const char *top,
                   const char *path,
                   const char *was,
                   const struct fld_list *list,
                   struct mu_error *err);
void fld_list_sort(struct fld_list *list);
/* A path that the list lacks has VF_ABSENT as both hashes. */
struct vf_entry fld_list_get(const struct fld_list *list, const char *path);
void fld_list_release(struct fld_list *list);

#endif
