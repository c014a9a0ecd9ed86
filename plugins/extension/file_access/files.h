/* Answers requests for files, such as the files in a task's sandbox. These functions
 * implement file_open(), file_next(), file_close() and file_roots() of
 * <muster/kind/api.h>.
 *
 * The loop thread finds the sandbox or log that the path names, and checks the rules of
 * --acls. A worker thread reads the disk. The caller may close the request at any time,
 * even while a worker is reading for it. Loop thread. */
#ifndef MU_FILES_FILES_H
#define MU_FILES_FILES_H

#include <muster/kind/api.h>

/* The instance of the plugin. The requests copy what they need. */
struct files {
    const struct mu_host *host;
    const struct mu_core *core; /* for query() */
    const char *log_file;       /* of this process; NULL: none */
};

/* Returns NULL if no worker is free. */
struct mu_file *
files_open(void *instance, const struct mu_file_ask *ask, mu_file_cb cb, void *arg);
int files_next(struct mu_file *f);
void files_close(struct mu_file *f);
void files_roots(
    void *instance, uint32_t role, const char *principal, mu_file_root_cb cb, void *arg);

#endif
