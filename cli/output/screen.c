/* See screen.h. */
#include "cli/output/screen.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "cli/output/plain_text.h"

enum { STATUS_MAX = 64 * 1024, USUAL_WIDTH = 80 };

static bool has_text(const char *variable)
{
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): the commands for users have one thread */
    const char *value = getenv(variable);
    return value != NULL && value[0] != '\0';
}

/* Ask the terminal for its width on each call, because users resize their terminals. */
static size_t width_of(int fd)
{
    struct winsize size = {0};
    /* Some terminals, such as serial ones, do not know their width. */
    return ioctl(fd, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ? size.ws_col
                                                                : USUAL_WIDTH;
}

void cli_screen_open(struct cli_screen *s, int fd)
{
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): as above */
    const char *term = getenv("TERM");
    bool is_dumb = term == NULL || strcmp(term, "dumb") == 0;
    bool is_terminal = isatty(fd) == 1;
    *s = (struct cli_screen){.fd = fd,
                             .is_terminal = is_terminal,
                             .has_colour =
                                 is_terminal && !is_dumb && !has_text("NO_COLOR"),
                             .width = is_terminal ? width_of(fd) : 0};
}

bool cli_screen_write(struct cli_screen *s, const char *data, size_t len)
{
    while (len > 0) {
        /* write() may take only a part, for example if the disk is nearly full. */
        ssize_t n = write(s->fd, data, len);
        if (n >= 0) {
            data += n;
            len -= (size_t)n;
        } else if (errno == EAGAIN) { /* another program made the terminal non-blocking */
            struct pollfd p = {.fd = s->fd, .events = POLLOUT};
            (void)poll(&p, 1, -1);
        } else if (errno != EINTR) {
            return false;
        }
    }
    return true;
}

void cli_screen_status(struct cli_screen *s, const char *text)
{
    struct mu_buf out;
    mu_buf_init(&out, STATUS_MAX);
    if (s->lines > 0) {
        /* Go to the first line of the old status, and erase from there (ECMA-48, CUU and
         * ED). */
        (void)mu_buf_printf(&out, "\x1b[%zuA\r\x1b[J", s->lines);
    }
    s->lines = 0;
    /* The user may have resized the terminal since the last status. */
    s->width = width_of(s->fd);
    while (*text != '\0') {
        size_t len = strcspn(text, "\n");
        char line[1024];
        size_t kept = len < sizeof(line) - 1 ? len : sizeof(line) - 1;
        memcpy(line, text, kept);
        line[kept] = '\0';
        /* A line that is as wide as the terminal would wrap on some terminals. */
        (void)mu_buf_append(&out, line, cli_plain_fit(line, s->width - 1));
        (void)mu_buf_putc(&out, '\n');
        s->lines++;
        text += len + (text[len] == '\n');
    }
    (void)cli_screen_write(s, mu_buf_str(&out), out.len);
    mu_buf_release(&out);
}
