/* Unpacks an archive with the host's programs (tar, unzip, gzip), with the rights of the
 * calling process. The end of a name says whether a file is an archive, as in Mesos. */
#ifndef FETCHER_UNPACK_H
#define FETCHER_UNPACK_H

#include "system/fetch_board.h"

bool unpack_is_archive(const char *name);
/* True for a compressed file that is no tar archive: "NAME.gz" becomes "NAME". */
bool unpack_is_single(const char *name);
/* Unpack the file `path` into the working directory, as if its name were `name`. A file
 * that is no archive is left as it is. Blocks until the program ends. The error contains
 * the program's first message about a problem. A mere warning goes to the board. */
MU_NODISCARD int unpack_file(struct fetch_board *b,
                             const char *path,
                             const char *name,
                             struct mu_error *err);

#endif
