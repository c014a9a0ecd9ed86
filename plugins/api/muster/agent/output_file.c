/* See output_file.h. */
#include "agent/output_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "containers/output_limit.h"
#include "containers/sandbox_file.h"
#include "kit/alloc.h"

#define STEP_BYTES ((size_t)64 * 1024)

static int64_t size_of(const struct mst_output_file *f)
{
    struct stat st;
    return fstat(f->fd, &st) == 0 ? (int64_t)st.st_size : 0;
}

/* Return the offset of the oldest output. If old output was removed, the first block of
 * the file holds only a notice about the removal. This block is skipped, because a second
 * notice about the removal follows the hole. */
static int64_t oldest(const struct mst_output_file *f)
{
    return plug_output_oldest(f->fd);
}

int mst_output_open(struct mst_output_file *f, const char *sandbox, const char *name)
{
    /* O_NONBLOCK keeps a named pipe with this name from blocking the worker. */
    int fd = plug_open_below(sandbox, name, O_NONBLOCK);
    struct stat st;
    if (fd < 0) {
        return fd;
    }
    if (fstat(fd, &st) < 0 || !S_ISREG(st.st_mode)) {
        close(fd);
        return -EINVAL;
    }
    f->fd = fd;
    f->offset = oldest(f);
    return 0;
}

void mst_output_close(struct mst_output_file *f)
{
    if (f->fd >= 0) {
        close(f->fd);
        f->fd = -1;
    }
}

void mst_output_seek(struct mst_output_file *f, int64_t offset)
{
    int64_t first = oldest(f);
    f->offset = offset > size_of(f) || offset < first ? first : offset;
}

void mst_output_tail(struct mst_output_file *f, uint64_t lines)
{
    int64_t first = oldest(f);
    int64_t end = size_of(f);
    int64_t at = end;
    char *piece = plug_alloc(STEP_BYTES);
    /* Limit the search. Otherwise a file without line ends would be read completely. */
    if (end - first > MST_TAIL_BYTES) {
        first = end - MST_TAIL_BYTES;
    }
    f->offset = lines > 0 ? first : end;
    /* Go backwards from the end, because the last lines are usually few. */
    while (at > first && lines > 0) {
        size_t len = at - first < (int64_t)STEP_BYTES ? (size_t)(at - first) : STEP_BYTES;
        ssize_t n = pread(f->fd, piece, len, at - (int64_t)len);
        if (n != (ssize_t)len) {
            break; /* the file was emptied just now */
        }
        at -= (int64_t)len;
        for (size_t i = len; i > 0; i--) {
            /* The line end at the end of the file belongs to the last line. */
            bool is_end = piece[i - 1] == '\n' && at + (int64_t)i != end;
            if (is_end && --lines == 0) {
                f->offset = at + (int64_t)i;
                break;
            }
        }
    }
    free(piece);
}

int64_t mst_output_read(struct mst_output_file *f, struct mu_buf *out, size_t max)
{
    size_t done = 0;
    if (f->offset > size_of(f)) {
        f->offset = 0; /* the file was emptied */
    }
    while (done < max) {
        size_t len = max - done < STEP_BYTES ? max - done : STEP_BYTES;
        int64_t first = oldest(f);
        f->offset = f->offset < first ? first : f->offset;
        char *to = mu_buf_reserve(out, len);
        ssize_t n = to != NULL ? pread(f->fd, to, len, f->offset) : 0;
        if (n <= 0) {
            /* Deliver the bytes that were read. The next call then reports the error. */
            return n < 0 && done == 0 ? -errno : (int64_t)done;
        }
        /* This part of the file may have become a hole during the read. In that case, the
         * read has returned zeros instead of output. */
        if (oldest(f) > f->offset) {
            continue;
        }
        out->len += (size_t)n;
        out->data[out->len] = '\0';
        f->offset += n;
        done += (size_t)n;
    }
    return (int64_t)done;
}

bool mst_output_has_more(const struct mst_output_file *f)
{
    /* A size below the offset means that the file was emptied. Its new content must then
     * be read, too. */
    return size_of(f) != f->offset;
}
