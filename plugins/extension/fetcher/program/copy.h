/* Copies the content of files. */
#ifndef FETCHER_COPY_H
#define FETCHER_COPY_H

#include <stddef.h>
#include <sys/types.h>

enum { COPY_PIECE_BYTES = 8 << 20 };

/* Copy some bytes, at most `max`, between the current positions of two files. Returns
 * their number, 0 at the end of `from`, or a negative errno code. */
ssize_t copy_piece(int from, int to, size_t max);

#endif
