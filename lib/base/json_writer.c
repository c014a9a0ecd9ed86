/* Writes JSON to a buffer, member by member.
 *
 * The functions return no errors. If the buffer is full, its overflow flag is set and
 * stays set, so the caller checks it once at the end. Wrong nesting is a bug in the
 * caller, and an assert reports it. has_member has one bit for each depth, at the
 * position (depth - 1). The bit is set if the open object or array at that depth already
 * has a member. */
#include <muster/json_writer.h>

#include <math.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/decimal.h"
#include "base/utf8.h"

/* has_member has one bit for each level. */
#define MAX_DEPTH 64
/* A longer text probably has long runs without escapes, which put_content() copies
 * faster. */
#define SHORT_TEXT_BYTES 1024u

void mu_jw_init(struct mu_jw *w, struct mu_buf *out)
{
    *w = (struct mu_jw){.out = out};
}

/* Return true if the buffer can hold len more bytes and the '\0' without growing. A large
 * response has millions of short pieces, so the usual case does not call
 * mu_buf_reserve(). */
static inline bool has_room(const struct mu_buf *b, size_t len)
{
    return !b->overflow && len < b->cap - b->len && b->len + len <= b->max;
}

static inline void put(struct mu_jw *w, const char *s, size_t len)
{
    struct mu_buf *b = w->out;
    char *p = has_room(b, len) ? b->data + b->len : mu_buf_reserve(b, len);
    if (p != NULL) { /* otherwise the overflow flag is set */
        memcpy(p, s, len);
        p[len] = '\0';
        b->len += len;
    }
}

/* Return true if the next member of the open object or array needs a comma before it. */
static bool take_comma(struct mu_jw *w)
{
    if (w->depth == 0) {
        return false;
    }
    uint64_t bit = UINT64_C(1) << (w->depth - 1);
    bool is_due = (w->has_member & bit) != 0;
    w->has_member |= bit;
    return is_due;
}

static void separate(struct mu_jw *w)
{
    if (take_comma(w)) {
        put(w, ",", 1);
    }
}

static void begin_value(struct mu_jw *w)
{
    /* After a key, the value needs no comma, because the comma was written before the
     * key. */
    if (w->after_key) {
        w->after_key = false;
    } else {
        separate(w);
    }
}

static void open_level(struct mu_jw *w, const char *bracket)
{
    begin_value(w);
    MU_PRE(w->depth < MAX_DEPTH);
    w->depth++;
    /* The bit may still be set from an earlier object or array at this depth. */
    w->has_member &= ~(UINT64_C(1) << (w->depth - 1));
    put(w, bracket, 1);
}

static void close_level(struct mu_jw *w, const char *bracket)
{
    MU_PRE(w->depth > 0 && !w->after_key);
    w->depth--;
    put(w, bracket, 1);
}

void mu_jw_object_begin(struct mu_jw *w)
{
    open_level(w, "{");
}

void mu_jw_object_end(struct mu_jw *w)
{
    close_level(w, "}");
}

void mu_jw_array_begin(struct mu_jw *w)
{
    open_level(w, "[");
}

void mu_jw_array_end(struct mu_jw *w)
{
    close_level(w, "]");
}

static bool is_plain(unsigned char c)
{
    return c >= 0x20 && c < 0x80 && c != '"' && c != '\\';
}

/* Check eight bytes at once: return true if is_plain() holds for all of them. A byte that
 * is not plain sets the high bit of the corresponding byte in `odd`. */
static inline bool are_plain(uint64_t eight)
{
    const uint64_t ones = UINT64_C(0x0101010101010101);
    uint64_t quote = eight ^ (ones * '"');
    uint64_t backslash = eight ^ (ones * '\\');
    uint64_t odd = (eight - ones * 0x20) | (quote - ones) | (backslash - ones) | eight;
    return (odd & (ones * 0x80)) == 0;
}

/* Count the bytes at the start of s that need no escape. */
static size_t plain_length(const char *s, size_t len)
{
    size_t i = 0;
    for (; len - i >= 8; i += 8) {
        uint64_t eight;
        memcpy(&eight, s + i, 8);
        if (!are_plain(eight)) {
            break;
        }
    }
    while (i < len && is_plain((unsigned char)s[i])) {
        i++;
    }
    return i;
}

/* The compiler uses vector instructions for this type. Bytes above 0x7f are negative. */
typedef signed char sixteen __attribute__((vector_size(16)));

/* Copy s, and return true if it needs no escapes. Most strings are short, so a byte loop
 * for the last bytes would be a large part of the work. Instead, the last bytes are
 * copied as a whole word, which overlaps the previous word. */
__attribute__((always_inline)) static inline bool
copy_plain(char *to, const char *s, size_t len)
{
    bool is_all_plain = true;
    if (len >= 16) {
        sixteen odd = {0};
        for (size_t i = 0; i < len; i += 16) {
            size_t at = len - i < 16 ? len - 16 : i;
            sixteen bytes;
            memcpy(&bytes, s + at, 16);
            memcpy(to + at, &bytes, 16);
            odd |= (bytes < 0x20) | (bytes == '"') | (bytes == '\\');
        }
        uint64_t halves[2];
        memcpy(halves, &odd, 16);
        is_all_plain = (halves[0] | halves[1]) == 0;
    } else if (len >= 8) {
        uint64_t first, last;
        memcpy(&first, s, 8);
        memcpy(&last, s + len - 8, 8);
        memcpy(to, &first, 8);
        memcpy(to + len - 8, &last, 8);
        is_all_plain = are_plain(first) && are_plain(last);
    } else if (len >= 4) {
        uint32_t first, last;
        memcpy(&first, s, 4);
        memcpy(&last, s + len - 4, 4);
        memcpy(to, &first, 4);
        memcpy(to + len - 4, &last, 4);
        is_all_plain = are_plain((uint64_t)first << 32 | last);
    } else {
        for (size_t i = 0; i < len; i++) {
            to[i] = s[i];
            is_all_plain &= is_plain((unsigned char)s[i]);
        }
    }
    return is_all_plain;
}

static void put_escaped(struct mu_jw *w, unsigned char c)
{
    static const char short_forms[] = {
        ['\b'] = 'b', ['\t'] = 't', ['\n'] = 'n', ['\f'] = 'f', ['\r'] = 'r'};
    char text[8];
    if (c == '"' || c == '\\') {
        text[0] = '\\';
        text[1] = (char)c;
        put(w, text, 2);
    } else if (c < sizeof(short_forms) && short_forms[c] != '\0') {
        text[0] = '\\';
        text[1] = short_forms[c];
        put(w, text, 2);
    } else {
        (void)snprintf(text, sizeof(text), "\\u%04x", c);
        put(w, text, 6);
    }
}

/* Write the text between the quotes. A run of bytes that need no escape is copied in one
 * step. */
static void put_content(struct mu_jw *w, const char *s, size_t len)
{
    size_t i = 0;
    while (i < len) {
        size_t plain = plain_length(s + i, len - i);
        put(w, s + i, plain);
        i += plain;
        if (i == len) {
            break;
        }
        if ((unsigned char)s[i] < 0x80) {
            put_escaped(w, (unsigned char)s[i]);
            i++;
            continue;
        }
        size_t n = mu_utf8_sequence(s + i, len - i);
        if (n > 0) {
            put(w, s + i, n);
        } else {
            /* JSON must be UTF-8, so replace an invalid byte. */
            put(w, "\xef\xbf\xbd", 3); /* U+FFFD */
        }
        i += n > 0 ? n : 1;
    }
}

/* Write a string in one step, with the comma, the quotes and the colon after a key.
 * Returns false, and leaves the buffer as it was, if the string needs escapes or the
 * buffer must grow. */
__attribute__((always_inline)) static inline bool
put_plain(struct mu_buf *b, bool has_comma, const char *s, size_t len, bool is_key)
{
    if (!has_room(b, len + 4)) {
        return false;
    }
    char *p = b->data + b->len;
    *p = ',';
    p += has_comma ? 1 : 0;
    *p++ = '"';
    if (!copy_plain(p, s, len)) {
        b->data[b->len] = '\0';
        return false;
    }
    p += len;
    *p++ = '"';
    *p = ':';
    p += is_key ? 1 : 0;
    *p = '\0';
    b->len = (size_t)(p - b->data);
    return true;
}

/* Write text that has only ASCII, and no escapes other than those of quotation marks and
 * backslashes. JSON inside a string is such a text. Returns how many bytes it took. */
static size_t put_quoted(struct mu_buf *b, const char *s, size_t len)
{
    if (len > SIZE_MAX / 4 || !has_room(b, 2 * len)) {
        return 0;
    }
    char *p = b->data + b->len;
    size_t i = 0;
    for (; i < len && (unsigned char)(s[i] - 0x20) < 0x60; i++) {
        if (s[i] == '"' || s[i] == '\\') {
            *p++ = '\\';
        }
        *p++ = s[i];
    }
    *p = '\0';
    b->len = (size_t)(p - b->data);
    return i;
}

__attribute__((noinline)) static void
put_string(struct mu_jw *w, bool has_comma, const char *s, size_t len, bool is_key)
{
    if (has_comma) {
        put(w, ",", 1);
    }
    put(w, "\"", 1);
    size_t done = len <= SHORT_TEXT_BYTES ? put_quoted(w->out, s, len) : 0;
    put_content(w, s + done, len - done);
    put(w, "\":", is_key ? 2 : 1);
}

void mu_jw_key(struct mu_jw *w, const char *key)
{
    MU_PRE(w->depth > 0 && !w->after_key);
    size_t len = strlen(key);
    bool has_comma = take_comma(w);
    w->after_key = true;
    if (!put_plain(w->out, has_comma, key, len, true)) {
        put_string(w, has_comma, key, len, true);
    }
}

void mu_jw_string_len(struct mu_jw *w, const char *s, size_t len)
{
    bool has_comma = !w->after_key && take_comma(w);
    w->after_key = false;
    if (!put_plain(w->out, has_comma, s, len, false)) {
        put_string(w, has_comma, s, len, false);
    }
}

void mu_jw_string(struct mu_jw *w, const char *s)
{
    if (s == NULL) {
        mu_jw_null(w);
    } else {
        mu_jw_string_len(w, s, strlen(s));
    }
}

void mu_jw_raw(struct mu_jw *w, const char *json, size_t len)
{
    begin_value(w);
    put(w, json, len);
}

void mu_jw_uint(struct mu_jw *w, uint64_t v)
{
    char text[MU_DECIMAL_TEXT];
    mu_jw_raw(w, text, mu_u64_format(v, text));
}

void mu_jw_int(struct mu_jw *w, int64_t v)
{
    char text[MU_DECIMAL_TEXT];
    mu_jw_raw(w, text, mu_i64_format(v, text));
}

void mu_jw_milli(struct mu_jw *w, int64_t milli)
{
    char text[MU_DECIMAL_TEXT];
    mu_jw_raw(w, text, mu_milli_format(milli, false, text));
}

void mu_jw_milli_double(struct mu_jw *w, int64_t milli)
{
    char text[MU_DECIMAL_TEXT];
    mu_jw_raw(w, text, mu_milli_format(milli, true, text));
}

void mu_jw_double(struct mu_jw *w, double v)
{
    /* JSON has no numbers for infinity and NaN. */
    if (!isfinite(v)) {
        mu_jw_null(w);
        return;
    }
    char text[MU_DECIMAL_TEXT];
    mu_jw_raw(w, text, mu_double_format(v, text));
}

void mu_jw_bool(struct mu_jw *w, bool v)
{
    if (v) {
        mu_jw_raw(w, "true", 4);
    } else {
        mu_jw_raw(w, "false", 5);
    }
}

void mu_jw_null(struct mu_jw *w)
{
    mu_jw_raw(w, "null", 4);
}
