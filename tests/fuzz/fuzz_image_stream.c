/* Fuzzes the decoders of muster-image that read bytes from a registry: the compressed
 * stream of a layer, and the body of an error. A stream must end, with or without an
 * error. tests/integration/image_archives.py mutates whole archives. */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "../../plugins/containerizer/mesos/images/program/codec_refusal.h"
#include "../../plugins/containerizer/mesos/images/program/tar_stream.h"
#include "base/check.h"

/* A few bytes can stand for terabytes. The caller of the stream has a limit too. */
enum { OUTPUT_BYTES_MAX = 4 << 20 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *reason = img_decode_refusal((const char *)data, size);
    MU_ASSERT(strchr(reason, '\n') == NULL);
    free(reason);

    int fd = memfd_create("archive", MFD_CLOEXEC);
    MU_ASSERT(pwrite(fd, data, size, 0) == (ssize_t)size);
    struct img_tar_stream *stream = img_tar_stream_create(fd, false);
    struct mu_error err;
    const void *piece;
    ssize_t len = 0;
    for (ssize_t sum = 0; sum < OUTPUT_BYTES_MAX; sum += len) {
        if ((len = img_tar_stream_read(stream, &piece, &err)) <= 0) {
            break;
        }
        /* The sanitizer checks the bounds of the piece. */
        MU_ASSERT(memchr(piece, ((const uint8_t *)piece)[len - 1], (size_t)len) != NULL);
    }
    MU_ASSERT(len != 0 || lseek(fd, 0, SEEK_CUR) == (off_t)size);
    img_tar_stream_destroy(stream);
    close(fd);
    return 0;
}
