/* Finds the directory or the log that the path in a request begins with.
 *
 * Each sandbox has several names: its own path, the same path with its last component
 * replaced by "latest", and Mesos' virtual path "/frameworks/F/executors/E/runs/latest".
 * Loop thread. */
#ifndef MU_FILES_PLACES_H
#define MU_FILES_PLACES_H

#include <muster/kind/api.h>

#include "common/viewer.h"

/* Longer paths are answered with 404, because no sandbox has such a long path. */
#define FILES_PATH_MAX 1536

struct file_place {
    size_t name_len; /* length of the prefix that names the place */
    char directory[FILES_PATH_MAX];
    bool is_log;  /* the place is the log, and not a directory */
    bool is_live; /* it belongs to a running task */
    bool may_read;
};

/* Return false if the path names neither the log nor a sandbox, or if the user `v` may
 * not see the sandbox's task. log_file may be NULL. */
bool file_place_find(const struct plug_viewer *v,
                     uint32_t role,
                     const char *log_file,
                     const char *path,
                     struct file_place *out);
/* Call cb for each name of a sandbox or log that the user `v` may read. */
void file_places_each(const struct plug_viewer *v,
                      uint32_t role,
                      const char *log_file,
                      mu_file_root_cb cb,
                      void *arg);

#endif
