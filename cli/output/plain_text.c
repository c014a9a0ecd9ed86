/* See plain_text.h. Texts in tables and messages are complete. But the output of tasks
 * arrives in pieces, so the filter holds back the beginning of a character or colour
 * until the rest has arrived. */
#include "cli/output/plain_text.h"

#include <string.h>
#include <wchar.h>

#include "base/check.h"
#include "base/utf8.h"

enum { ESCAPE = 0x1b, DELETE = 0x7f };

static void append_visible(struct mu_buf *out, uint32_t c)
{
    static const char names[] = "\n\r\t";
    const char *name = c != 0 && c < 0x20 ? strchr(names, (int)c) : NULL;
    if (name != NULL) {
        (void)mu_buf_printf(out, "\\%c", "nrt"[name - names]);
    } else {
        (void)mu_buf_printf(out, c < 0x100 ? "\\x%02x" : "\\u%04x", c);
    }
}

/* Append the character that begins at s. Returns its length. */
static size_t append_character(struct mu_buf *out, const char *s, size_t len)
{
    /* Invalid bytes become visible one by one, so that a cut character does not
     * swallow the next character. */
    size_t n = mu_utf8_sequence(s, len);
    if (n == 0) {
        append_visible(out, (unsigned char)s[0]);
        return 1;
    }
    uint32_t c = mu_utf8_decode(s, n);
    if (mu_utf8_is_control(c)) {
        append_visible(out, c);
    } else {
        (void)mu_buf_append(out, s, n);
    }
    return n;
}

void cli_plain_append(struct mu_buf *out, const char *s)
{
    for (size_t len = strlen(s); len > 0;) {
        size_t n = append_character(out, s, len);
        s += n;
        len -= n;
    }
}

/* ---- width ---- */

static size_t width_of(uint32_t c)
{
    int width = c < 0x80 ? 1 : wcwidth((wchar_t)c);
    /* The C library does not know this character, or the locale lacks UTF-8. */
    return width < 0 ? 1 : (size_t)width;
}

size_t cli_plain_fit(const char *s, size_t columns)
{
    size_t at = 0;
    size_t used = 0;
    for (size_t len = strlen(s); at < len;) {
        size_t n = mu_utf8_sequence(s + at, len - at);
        /* The text may have been cut inside of a character. Each byte that is left counts
         * as one column. */
        n = n == 0 ? 1 : n;
        used += width_of(mu_utf8_decode(s + at, n));
        if (used > columns) {
            break;
        }
        at += n;
    }
    return at;
}

size_t cli_plain_width(const char *s)
{
    size_t width = 0;
    for (size_t len = strlen(s); len > 0;) {
        size_t n = mu_utf8_sequence(s, len);
        n = n == 0 ? 1 : n;
        width += width_of(mu_utf8_decode(s, n));
        s += n;
        len -= n;
    }
    return width;
}

/* ---- streams ---- */

enum colour { COLOUR_NONE, COLOUR_PART, COLOUR_WHOLE };

/* Check whether the text is a complete colour sequence such as "\x1b[1;31m" (ECMA-48,
 * SGR), or the beginning of such a sequence. */
static enum colour find_colour(const char *s, size_t len)
{
    if (len > 1 && s[1] != '[') {
        return COLOUR_NONE;
    }
    for (size_t i = 2; i < len; i++) {
        if (s[i] == 'm') {
            return i + 1 == len ? COLOUR_WHOLE : COLOUR_NONE;
        }
        if ((s[i] < '0' || s[i] > '9') && s[i] != ';' && s[i] != ':') {
            return COLOUR_NONE;
        }
    }
    return COLOUR_PART;
}

static void end_colour(struct cli_filter *f, struct mu_buf *out)
{
    if (f->is_coloured) {
        (void)mu_buf_puts(out, "\x1b[0m");
        f->is_coloured = false;
    }
}

static void end_line(struct cli_filter *f, struct mu_buf *out)
{
    /* A colour ends with its line, so that it never reaches the lines of other tasks. */
    end_colour(f, out);
    (void)mu_buf_putc(out, '\n');
}

static void append_held(struct cli_filter *f, struct mu_buf *out)
{
    for (size_t at = 0; at < f->held_len;) {
        at += append_character(out, f->held + at, f->held_len - at);
    }
    f->held_len = 0;
}

/* Return true if more bytes are needed to interpret the held bytes. */
static bool is_incomplete(const struct cli_filter *f)
{
    if (f->held[0] == ESCAPE) {
        /* A colour has only a few numbers. A longer sequence is no colour, and becomes
         * visible. */
        return find_colour(f->held, f->held_len) == COLOUR_PART &&
               f->held_len < sizeof(f->held);
    }
    return mu_utf8_whole(f->held, f->held_len) < f->held_len;
}

static void take_byte(struct cli_filter *f, char c, struct mu_buf *out)
{
    bool was_return = f->after_return;
    f->after_return = false;
    if (f->held_len == 0 && (c == '\n' || c == '\r')) {
        if (c == '\r') {
            f->after_return = true; /* "\r\n" is one line break */
            end_line(f, out);
        } else if (!was_return) {
            end_line(f, out);
        }
        return;
    }
    if (f->held_len == 0 && (c == '\t' || (c >= 0x20 && c < DELETE))) {
        (void)mu_buf_putc(out, c);
        return;
    }
    /* A line break cannot continue the held character or colour. */
    if (c == '\n' || c == '\r') {
        /* append_held() leaves no held bytes. So the recursive call returns in the first
         * `if` of this function. */
        append_held(f, out);
        take_byte(f, c, out);
        return;
    }
    f->held[f->held_len++] = c;
    if (f->held[0] == ESCAPE && find_colour(f->held, f->held_len) == COLOUR_WHOLE) {
        (void)mu_buf_append(out, f->held, f->held_len);
        f->is_coloured = true;
        f->held_len = 0;
    } else if (!is_incomplete(f)) {
        append_held(f, out);
    }
}

void cli_filter_append(struct cli_filter *f,
                       const char *data,
                       size_t len,
                       struct mu_buf *out)
{
    for (size_t i = 0; i < len; i++) {
        take_byte(f, data[i], out);
    }
}

void cli_filter_end(struct cli_filter *f, struct mu_buf *out)
{
    append_held(f, out);
    end_colour(f, out);
}
