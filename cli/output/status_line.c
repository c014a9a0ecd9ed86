/* See status_line.h. */
#include "cli/output/status_line.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "cli/output/plain_text.h"
#include "cli/session.h"
#include "system/clock.h"

enum {
    /* Without a terminal, print what has changed once in a while, and not every step. */
    LINE_EVERY_MS = 5000,
    BRIEF_LINE_EVERY_MS = 20000,
    NUMBERS_EVERY_MS = 30000, /* if only numbers have changed, as in a download */
    STATUS_MAX = 16 * 1024
};

void cli_status_line_begin(struct cli_status_line *l,
                           struct cli_session *s,
                           const char *goes_on)
{
    uint64_t now_ms = rt_clock_now_ms();
    /* The first line comes after LINE_EVERY_MS, so a command that is done quickly prints
     * only its result. */
    *l = (struct cli_status_line){
        .s = s, .goes_on = goes_on, .began_ms = now_ms, .printed_ms = now_ms};
}

/* Compare two texts without their numbers, because some numbers are countdowns, which
 * change all the time. */
static bool is_same(const char *a, const char *b)
{
    static const char digits[] = "0123456789";
    for (;; a++, b++) {
        a += strspn(a, digits);
        b += strspn(b, digits);
        if (*a != *b || *a == '\0') {
            return *a == *b;
        }
    }
}

/* Call put() for each line of the text. */
static void
each_line(const char *text, void (*put)(void *arg, const char *line), void *arg)
{
    for (const char *end; *text != '\0'; text = *end == '\0' ? end : end + 1) {
        end = text + strcspn(text, "\n");
        mu_auto_free char *line = mu_xstrndup(text, (size_t)(end - text));
        put(arg, line);
    }
}

static void print(void *arg, const char *line)
{
    cli_hint(arg, "%s", line);
}

static void append(void *arg, const char *line)
{
    struct mu_buf *b = arg;
    /* Indent further lines, so that they align with the first line's text, which follows
     * the elapsed seconds. */
    (void)mu_buf_puts(b,
                      b->len > 0 && mu_buf_str(b)[b->len - 1] != ' ' ? "\n       " : "");
    cli_plain_append(b, line);
}

void cli_status_line_show(struct cli_status_line *l, const char *text)
{
    uint64_t now_ms = rt_clock_now_ms();
    uint64_t seconds = (now_ms - l->began_ms) / 1000;
    if (!l->s->err.is_terminal) {
        bool is_new = l->printed == NULL || !is_same(l->printed, text);
        uint64_t every_ms = l->s->is_brief ? BRIEF_LINE_EVERY_MS : LINE_EVERY_MS;
        bool has_changed = is_new || strcmp(l->printed, text) != 0;
        if (has_changed &&
            now_ms - l->printed_ms >= (is_new ? every_ms : NUMBERS_EVERY_MS)) {
            each_line(text, print, l->s);
            free(l->printed);
            l->printed = mu_xstrdup(text);
            l->printed_ms = now_ms;
        }
        return;
    }
    struct mu_buf b;
    mu_buf_init(&b, STATUS_MAX);
    if (seconds > 0) { /* a command that is done quickly needs no clock */
        (void)mu_buf_printf(&b, "%3u s  ", (unsigned)seconds);
    }
    each_line(text, append, &b);
    if (seconds > 2 && l->goes_on != NULL) {
        (void)mu_buf_printf(&b, "\n       Ctrl-C stops waiting. %s continues.",
                            l->goes_on);
    }
    cli_screen_status(&l->s->err, mu_buf_str(&b));
    mu_buf_release(&b);
}

void cli_status_line_clear(const struct cli_status_line *l)
{
    if (l->s->err.lines > 0) {
        cli_screen_status(&l->s->err, "");
    }
}

void cli_status_line_release(struct cli_status_line *l)
{
    free(l->printed);
    l->printed = NULL;
}
