/* See input_file.h. */
#include "cli/input_file.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include <muster/text.h>

#define FILE_MAX ((size_t)256 * 1024 * 1024)

enum { PIECE = 64 * 1024 };

static int read_all(int fd, struct mu_buf *out)
{
    for (;;) {
        char *room = mu_buf_reserve(out, PIECE);
        if (room == NULL) {
            return -E2BIG;
        }
        ssize_t n = read(fd, room, PIECE);
        if (n == 0) {
            return 0;
        }
        if (n < 0 && errno != EINTR) {
            return -errno;
        }
        /* After EINTR, nothing was read, and the loop tries again. */
        out->len += n > 0 ? (size_t)n : 0;
    }
}

int cli_read_file(const char *path, char **out_text, struct mu_error *err)
{
    bool is_input = strcmp(path, "-") == 0;
    int fd = is_input ? STDIN_FILENO : open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return mu_fail(err, -errno, "%s: %s", path, mu_strerror(-errno));
    }
    /* Some editors save files as UTF-16 or with a byte-order mark. The master would
     * accept such files, but jansson in this process would not. So convert the file to
     * plain UTF-8. */
    struct mu_buf raw;
    struct mu_buf text;
    mu_buf_init(&raw, FILE_MAX);
    /* UTF-16 has 2 bytes for characters that take 3 in UTF-8. */
    mu_buf_init(&text, 2 * FILE_MAX);
    int status = read_all(fd, &raw);
    if (status < 0) {
        (void)mu_fail(err, status, "%s: %s", path, mu_strerror(status));
    } else {
        status = mu_text_decode(mu_buf_str(&raw), raw.len, &text, err);
        if (status < 0) {
            (void)mu_wrap(err, status, "%s", is_input ? "standard input" : path);
        }
    }
    if (!is_input) {
        (void)close(fd); /* it was only read */
    }
    if (status == 0) {
        *out_text = mu_buf_take(&text);
    }
    mu_buf_release(&raw);
    mu_buf_release(&text);
    return status;
}
