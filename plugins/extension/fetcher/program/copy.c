/* See copy.h. */
#include "copy.h"

#include <errno.h>
#include <unistd.h>

ssize_t copy_piece(int from, int to, size_t max)
{
    static char buf[256 * 1024]; /* only the main thread copies */
    /* The kernel copies faster, and some file systems share the blocks. But it refuses
     * many pairs of files, and may take a file of /proc for empty. */
    ssize_t n = copy_file_range(from, NULL, to, NULL, max, 0);
    if (n > 0) {
        return n;
    }
    n = TEMP_FAILURE_RETRY(read(from, buf, max < sizeof(buf) ? max : sizeof(buf)));
    for (ssize_t done = 0; done < n;) {
        ssize_t written = TEMP_FAILURE_RETRY(write(to, buf + done, (size_t)(n - done)));
        if (written < 0) {
            return -errno;
        }
        done += written;
    }
    return n < 0 ? -errno : n;
}
