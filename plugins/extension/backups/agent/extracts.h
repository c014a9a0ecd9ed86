/* Serves the files that the step `extract` has restored into a scratch directory. The
 * request has orders of containers/volume_files.h that only read. Loop thread. */
#ifndef BACKUPS_EXTRACTS_H
#define BACKUPS_EXTRACTS_H

#include "parts.h"

/* Carry out the request's orders in the directory, on a worker thread, and respond. */
void bk_extract_serve(struct bk_env *env,
                      struct mu_http_exchange *x,
                      const char *directory);

#endif
