/* See session.h. */
#include "cli/session.h"

#include <errno.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/utf8.h"
#include "cli/output/plain_text.h"
#include "os/beyond_posix.h"

#define OUTPUT_MAX ((size_t)1024 * 1024 * 1024)

enum { LINE_MAX_BYTES = 1024 * 1024 };

static bool is_repeated_line(struct cli_session *s, const char *text)
{
    if (s->attempt_lines == NULL) {
        return false;
    }
    (void)json_object_set_new_nocheck(s->attempt_lines, text, json_true());
    return json_object_get(s->earlier_lines, text) != NULL;
}

/* Print one line, with its beginning in a colour. */
static MU_PRINTF(5, 0) void put_line(struct cli_session *s,
                                     struct cli_screen *screen,
                                     const char *prefix,
                                     enum cli_colour colour,
                                     const char *fmt,
                                     va_list args)
{
    char *text;
    int len = vasprintf(&text, fmt, args);
    MU_ASSERT(len >= 0);
    if (is_repeated_line(s, text)) {
        free(text);
        return;
    }
    /* Escape the text after it is formatted, because any argument may come from a
     * master. */
    struct mu_buf line;
    mu_buf_init(&line, LINE_MAX_BYTES);
    bool has_colour = screen->has_colour && colour != CLI_PLAIN;
    (void)mu_buf_printf(&line, "%s%s%s", has_colour ? cli_colour_code(colour) : "",
                        prefix, has_colour ? "\x1b[0m" : "");
    cli_plain_append(&line, text);
    (void)mu_buf_putc(&line, '\n');
    /* Ignore a failed write to standard error, because the exit status still reports the
     * error. */
    if (!cli_screen_write(screen, mu_buf_str(&line), line.len) && screen == &s->out) {
        s->is_output_lost = true;
    }
    mu_buf_release(&line);
    free(text);
}

void cli_error(struct cli_session *s, const char *fmt, ...)
{
    va_list args;
    (void)json_object_clear(
        s->earlier_lines); /* an error needs all its hints; accepts NULL */
    va_start(args, fmt);
    put_line(s, &s->err, "muster: ", CLI_RED, fmt, args);
    va_end(args);
}

void cli_hint(struct cli_session *s, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    put_line(s, &s->err, "", CLI_PLAIN, fmt, args);
    va_end(args);
}

void cli_say(struct cli_session *s, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    put_line(s, &s->out, "", CLI_PLAIN, fmt, args);
    va_end(args);
}

void cli_detail(struct cli_session *s, const char *fmt, ...)
{
    if (s->is_brief) {
        return;
    }
    va_list args;
    va_start(args, fmt);
    put_line(s, &s->err, "", CLI_PLAIN, fmt, args);
    va_end(args);
}

void cli_say_done(struct cli_session *s, bool has_changed)
{
    if (!s->has_more_steps) {
        cli_say(s, has_changed ? "The change is done." : "Nothing to change.");
    }
}

void cli_write(struct cli_session *s, const char *data, size_t len)
{
    if (!cli_screen_write(&s->out, data, len)) {
        s->is_output_lost = true;
    }
}

void cli_print_json(struct cli_session *s, json_t *json)
{
    char *text =
        /* With jansson's 17 digits, 0.1 would become 0.10000000000000001. */
        json_dumps(json, JSON_INDENT(2) | JSON_ENCODE_ANY | JSON_REAL_PRECISION(15));
    if (text != NULL) {
        struct mu_buf out;
        mu_buf_init(&out, OUTPUT_MAX);
        /* JSON for a program is not changed. For a terminal it is escaped further,
         * because JSON allows some control characters in strings. */
        if (s->out.is_terminal) {
            mu_utf8_append_plain_json(&out, text);
        } else {
            (void)mu_buf_puts(&out, text);
        }
        (void)mu_buf_putc(&out, '\n');
        cli_write(s, mu_buf_str(&out), out.len);
        mu_buf_release(&out);
    }
    free(text);
    json_decref(json);
}

void cli_print_table(struct cli_session *s, struct cli_table *t)
{
    struct mu_buf out;
    mu_buf_init(&out, OUTPUT_MAX);
    cli_table_write(t, s->out.width, s->out.has_colour, &out);
    cli_write(s, mu_buf_str(&out), out.len);
    mu_buf_release(&out);
    cli_table_release(t);
}

static bool ask_question(struct cli_session *s, const char *question)
{
    struct mu_buf text;
    mu_buf_init(&text, LINE_MAX_BYTES);
    cli_plain_append(&text, question);
    (void)mu_buf_puts(&text, " [y/N] ");
    /* The question goes to standard error, so that the output can go to a file. */
    (void)cli_screen_write(&s->err, mu_buf_str(&text), text.len);
    mu_buf_release(&text);
    char answer[16] = "";
    /* A terminal hands over a whole line, so one call is enough. */
    ssize_t n = read(STDIN_FILENO, answer, sizeof(answer));
    return n > 0 && (answer[0] == 'y' || answer[0] == 'Y');
}

bool cli_confirm(struct cli_session *s, const char *question)
{
    /* Nobody would see the question, or its reasons, in a redirected standard error. */
    if (isatty(STDIN_FILENO) != 1 || isatty(STDERR_FILENO) != 1) {
        cli_hint(s, "%s There is no terminal to ask on. Use --yes to confirm.", question);
        return false;
    }
    return ask_question(s, question);
}

bool cli_confirm_if_interactive(struct cli_session *s, const char *question)
{
    return isatty(STDIN_FILENO) != 1 || ask_question(s, question);
}

/* ---- screens ---- */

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
    return os_terminal_size(fd, &size) == 0 && size.ws_col > 0 ? size.ws_col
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
            s->has_no_reader = errno == EPIPE;
            return false;
        }
    }
    return true;
}

/* Break a line of the status between its words. The terminal must not do it, because the
 * number of rows is needed to erase them. A status that is higher than the terminal could
 * not be erased either, so the last row is cut. */
static void put_wrapped(struct cli_screen *s, const char *line, struct mu_buf *out)
{
    enum { ROWS_MAX = 3, INDENT = 7 };
    for (unsigned row = 1; row <= ROWS_MAX && *line != '\0'; row++) {
        size_t indent = row > 1 && s->width > 4 * INDENT ? INDENT : 0;
        /* A line that is as wide as the terminal would wrap on some terminals. */
        size_t len = cli_plain_fit(line, s->width - 1 - indent);
        const char *blank = os_find_last(line, ' ', len);
        if (line[len] != '\0' && row < ROWS_MAX && blank != NULL &&
            blank > line + INDENT) {
            len = (size_t)(blank - line);
        }
        (void)mu_buf_printf(out, "%*s%.*s\n", (int)indent, "", (int)len, line);
        s->lines++;
        line += len + (line[len] == ' ');
    }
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
        mu_auto_free char *line = mu_xstrndup(text, len);
        put_wrapped(s, line, &out);
        text += len + (text[len] == '\n');
    }
    (void)cli_screen_write(s, mu_buf_str(&out), out.len);
    mu_buf_release(&out);
}
