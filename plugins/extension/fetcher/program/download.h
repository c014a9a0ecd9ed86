/* Downloads a file into the sandbox. */
#ifndef FETCHER_DOWNLOAD_H
#define FETCHER_DOWNLOAD_H

#include "system/fetch_board.h"

/* Blocks until the download is over. It fails if no byte arrives for b->stall_ms. There
 * is no time limit for the whole download, because a large file on a slow line takes
 * long, and a second attempt would take as long. */
MU_NODISCARD int download_file(struct fetch_board *b,
                               const char *url,
                               int fd,
                               const char *name,
                               struct mu_error *err);

#endif
