/* See user_files.h. */
#include "cli/user_files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <muster/text.h>

#include "base/alloc.h"
#include "cli/exit_status.h"
#include "cli/session.h"
#include "os/durable_file.h"

#define FILE_MAX ((size_t)256 * 1024 * 1024)

enum { PIECE = 64 * 1024 };

static int read_all(int fd, struct mu_buf *out)
{
    mu_auto_free char *piece = mu_xalloc(PIECE);
    for (ssize_t n; (n = read(fd, piece, PIECE)) != 0;) {
        if (n < 0 && errno != EINTR) {
            return -errno;
        }
        if (n > 0 && mu_buf_append(out, piece, (size_t)n) < 0) {
            return -EFBIG;
        }
    }
    return 0;
}

int cli_read_bytes(const char *path, struct mu_buf *out)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY);
    if (fd < 0) {
        return -errno;
    }
    int status = read_all(fd, out);
    (void)close(fd); /* it was only read */
    return status;
}

int cli_read_input(const char *path, struct mu_buf *out)
{
    return strcmp(path, "-") == 0 ? read_all(STDIN_FILENO, out)
                                  : cli_read_bytes(path, out);
}

int cli_read_file(const char *path, char **out_text, struct mu_error *err)
{
    MU_AUTO_BUF(raw, FILE_MAX);
    /* UTF-16 has 2 bytes for characters that take 3 in UTF-8. */
    MU_AUTO_BUF(text, 2 * FILE_MAX);
    int status = cli_read_input(path, &raw);
    if (status < 0) {
        return mu_fail(err, status, "%s: %s", path, mu_strerror(status));
    }
    status = mu_text_decode(mu_buf_str(&raw), raw.len, &text, err);
    if (status < 0) {
        return mu_wrap(err, status, "%s",
                       strcmp(path, "-") == 0 ? "standard input" : path);
    }
    *out_text = mu_buf_take(&text);
    return 0;
}

/* ---- writing ---- */

static int replace(const char *path, const char *data, size_t len)
{
    mu_auto_free char *temporary = mu_xasprintf("%s.%d.new", path, (int)getpid());
    /* O_EXCL refuses a file or link that is already there, because its owner could read
     * the passwords. */
    int fd = open(temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR);
    if (fd < 0) {
        return -errno;
    }
    struct cli_screen file = {.fd = fd};
    errno = EIO;
    int status = cli_screen_write(&file, data, len) ? 0 : -errno;
    return os_replace_file(AT_FDCWD, fd, status, temporary, path);
}

int cli_write_file(struct cli_session *s, const char *path, const char *data, size_t len)
{
    struct stat st;
    /* The rename would replace a device such as /dev/stdout, or a named pipe. */
    if (stat(path, &st) == 0 && !S_ISREG(st.st_mode)) {
        cli_error(s, "%s is not a regular file.", path);
        return CLI_FAILED;
    }
    int status = replace(path, data, len);
    if (status < 0) {
        cli_error(s, "%s: %s", path, mu_strerror(status));
        return CLI_FAILED;
    }
    return CLI_DONE;
}
