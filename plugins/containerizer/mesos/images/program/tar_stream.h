/* Reads an archive of a layer from a descriptor, and yields its uncompressed bytes. As in
 * Docker, the content tells the compression, because media types are often wrong.
 *
 * ISA-L inflates gzip, and libarchive decodes zstd, xz and bzip2. */
#ifndef IMG_TAR_STREAM_H
#define IMG_TAR_STREAM_H

#include <sys/types.h>

#include <muster/error.h>

struct img_tar_stream;

/* With `is_plain`, the bytes pass as they are. */
struct img_tar_stream *img_tar_stream_create(int fd, bool is_plain);
void img_tar_stream_destroy(struct img_tar_stream *s);
/* Returns the length of the next piece, 0 at the end, or an error. The piece is valid
 * until the next call. At the end, all of the descriptor's data has been read. */
ssize_t
img_tar_stream_read(struct img_tar_stream *s, const void **out, struct mu_error *err);

#endif
