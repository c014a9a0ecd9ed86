/* Converts text that users supply in files and requests to UTF-8. The input may be UTF-8,
 * or UTF-16 in either byte order. It also measures JSON. See <muster/text.h> and
 * json_size.h. */
#include <muster/text.h>

#include <errno.h>
#include <string.h>

#include "base/json_size.h"
#include "base/nearest.h"
#include "base/text_fault.h"
#include "base/utf8.h"

enum { BYTE_ORDER_MARK = 0xfeff };

const char *mu_text_nearest(const char *name, const char *const *names, size_t count)
{
    return nearest_name(name, names, count);
}

void mu_text_place(const char *s, size_t at, size_t *out_line, size_t *out_column)
{
    size_t line = 1;
    size_t column = 1;
    for (size_t i = 0; i < at; i++) {
        if (s[i] == '\n') {
            line++;
            column = 1;
        } else if (((unsigned char)s[i] & 0xc0) != 0x80) { /* a character begins */
            column++;
        }
    }
    *out_line = line;
    *out_column = column;
}

/* Report an error in the character that follows the first len bytes of s. */
static int fail_at(const char *s, size_t len, struct text_fault *fault, const char *what)
{
    mu_text_place(s, len, &fault->line, &fault->column);
    fault->cause = what;
    return MU_E_INVALID;
}

/* ---- UTF-8 ---- */

/* The error texts do not quote the input, because it may be a secret. */
static int fail_at_byte(const char *s, size_t i, struct text_fault *fault)
{
    return fail_at(s, i, fault,
                   s[i] == '\0' ? "a zero byte, so this is not text"
                                : "not UTF-8; the text is probably in an older code page "
                                  "such as Windows-1252, save or send it as UTF-8");
}

static int
take_utf8(const char *s, size_t len, struct mu_buf *out, struct text_fault *fault)
{
    /* Skip byte order marks. A file can have more than one mark if several programs have
     * processed it. */
    while (len >= 3 && memcmp(s, "\xef\xbb\xbf", 3) == 0) {
        s += 3;
        len -= 3;
    }
    size_t n = 0;
    for (size_t i = 0; i < len; i += n) {
        unsigned char c = (unsigned char)s[i];
        bool is_ascii = c > 0 && c < 0x80; /* the usual case needs no call */
        n = is_ascii ? 1 : c == 0 ? 0 : mu_utf8_sequence(s + i, len - i);
        if (n == 0) {
            return fail_at_byte(s, i, fault);
        }
    }
    return mu_buf_append(out, s, len);
}

/* ---- UTF-16 ---- */

static uint32_t unit_at(const char *s, bool is_big_endian)
{
    uint32_t first = (unsigned char)s[0];
    uint32_t second = (unsigned char)s[1];
    return is_big_endian ? first << 8 | second : second << 8 | first;
}

/* Return the first character of the len bytes at s, and its size in bytes. Returns 0 for
 * an error: a zero character, a single byte at the end, or half a surrogate pair. */
static uint32_t take_char(const char *s, size_t len, bool is_big_endian, size_t *out_size)
{
    uint32_t high = len < 2 ? 0 : unit_at(s, is_big_endian);
    *out_size = 2;
    if (high < 0xd800 || high > 0xdfff) {
        return high;
    }
    uint32_t low = len < 4 ? 0 : unit_at(s + 2, is_big_endian);
    if (high > 0xdbff || low < 0xdc00 || low > 0xdfff) {
        return 0;
    }
    *out_size = 4;
    return 0x10000 + ((high - 0xd800) << 10) + (low - 0xdc00);
}

static int put_utf8(struct mu_buf *out, uint32_t c)
{
    char s[4];
    size_t len = c < 0x80 ? 1 : c < 0x800 ? 2 : c < 0x10000 ? 3 : 4;
    static const uint32_t first_bits[] = {0, 0, 0xc0, 0xe0, 0xf0};
    for (size_t i = len - 1; i > 0; i--) {
        s[i] = (char)(0x80 | (c & 0x3f));
        c >>= 6;
    }
    s[0] = (char)(first_bits[len] | c);
    return mu_buf_append(out, s, len);
}

static int take_utf16(const char *s,
                      size_t len,
                      bool is_big_endian,
                      struct mu_buf *out,
                      struct text_fault *fault)
{
    size_t start = out->len;
    int status = 0;
    for (size_t i = 0, n; i < len && status == 0; i += n) {
        uint32_t c = take_char(s + i, len - i, is_big_endian, &n);
        if (c == 0) {
            status = fail_at(mu_buf_str(out) + start, out->len - start, fault,
                             "the text begins as UTF-16, but this character is invalid");
        } else if (c != BYTE_ORDER_MARK || out->len > start) {
            status = put_utf8(out, c);
        }
    }
    return status;
}

int text_decode_with_fault(const char *data,
                           size_t len,
                           struct mu_buf *out,
                           struct text_fault *fault)
{
    uint32_t first = len < 2 ? 0 : unit_at(data, true);
    size_t before = out->len;
    int status;
    *fault = (struct text_fault){.cause = "the text is too long"};
    /* Guess the encoding. UTF-8 text has no zero bytes. So if one of the first two bytes
     * is zero, the text is UTF-16. */
    if (first == BYTE_ORDER_MARK || (first != 0 && first < 0x80)) {
        status = take_utf16(data, len, true, out, fault);
    } else if (first == 0xfffe || (first != 0 && (first & 0xff) == 0)) {
        status = take_utf16(data, len, false, out, fault);
    } else {
        status = take_utf8(data, len, out, fault);
    }
    if (status < 0 && out->data != NULL) {
        out->len = before;
        out->data[before] = '\0';
    }
    return status;
}

int mu_text_decode(const char *data, size_t len, struct mu_buf *out, struct mu_error *err)
{
    struct text_fault f;
    int status = text_decode_with_fault(data, len, out, &f);
    if (status < 0 && f.line > 0) {
        return mu_fail(err, status, "line %zu, column %zu: %s", f.line, f.column,
                       f.cause);
    }
    return status < 0 ? mu_fail(err, status, "%s", f.cause) : status;
}

/* ---- the size of JSON ---- */

struct json_size json_size_of(const char *text, size_t len)
{
    struct json_size size = {0};
    /* A value or a member begins at the start of the text, after an opening bracket, and
     * after a comma. */
    bool may_begin = true;
    for (size_t i = 0; i < len; i++) {
        char c = text[i];
        if ((unsigned char)c <= ' ') {
            continue;
        }
        size.values += may_begin && c != '}' && c != ']';
        size.objects += c == '{';
        size.lists += c == '[';
        may_begin = c == ',' || c == '{' || c == '[';
        if (c == '"') {
            for (i++; i < len && text[i] != '"'; i++) {
                i += text[i] == '\\';
            }
        }
    }
    return size;
}

int mu_json_check_size(const char *text, size_t len, struct mu_error *err)
{
    /* A short text cannot reach a limit, and nearly all texts are short. */
    if (len <= MU_JSON_OBJECTS_MAX) {
        return 0;
    }
    struct json_size size = json_size_of(text, len);
    /* The events of a master can be longer than any request. Real documents need more
     * than 8 bytes for each value. */
    size_t values_max = len / 8 > MU_JSON_VALUES_MAX ? len / 8 : MU_JSON_VALUES_MAX;
    if (size.objects + size.lists > MU_JSON_OBJECTS_MAX) {
        return mu_fail(err, MU_E_LIMIT, "more than %d objects and lists",
                       MU_JSON_OBJECTS_MAX);
    }
    if (size.values > values_max) {
        return mu_fail(err, MU_E_LIMIT, "more than %zu values", values_max);
    }
    return 0;
}
