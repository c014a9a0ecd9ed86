/* See utf8.h. The code follows the table of valid sequences in RFC 3629, section 4. The
 * first byte decides which values the second byte may have. This excludes overlong
 * encodings, surrogates, and characters after U+10FFFF. */
#include "base/utf8.h"

#include <string.h>

static bool in_range(unsigned char c, unsigned char low, unsigned char high)
{
    return c >= low && c <= high;
}

size_t mu_utf8_sequence(const char *s, size_t len)
{
    unsigned char first = (unsigned char)s[0];
    if (first < 0x80) {
        return 1;
    }
    unsigned char low = 0x80;
    unsigned char high = 0xbf;
    size_t want;
    if (in_range(first, 0xc2, 0xdf)) {
        want = 2;
    } else if (in_range(first, 0xe0, 0xef)) {
        want = 3;
        /* After 0xe0, a second byte below 0xa0 would be an overlong encoding. After 0xed,
         * a second byte above 0x9f would encode a surrogate. */
        low = first == 0xe0 ? 0xa0 : low;
        high = first == 0xed ? 0x9f : high;
    } else if (in_range(first, 0xf0, 0xf4)) {
        want = 4;
        /* After 0xf0, a second byte below 0x90 would be an overlong encoding. After 0xf4,
         * a second byte above 0x8f would encode a character after U+10FFFF. */
        low = first == 0xf0 ? 0x90 : low;
        high = first == 0xf4 ? 0x8f : high;
    } else {
        return 0;
    }
    if (len < want || !in_range((unsigned char)s[1], low, high)) {
        return 0;
    }
    for (size_t i = 2; i < want; i++) {
        if (!in_range((unsigned char)s[i], 0x80, 0xbf)) {
            return 0;
        }
    }
    return want;
}

bool mu_utf8_is_valid(const char *s, size_t len)
{
    while (len > 0) {
        size_t n = mu_utf8_sequence(s, len);
        if (n == 0) {
            return false;
        }
        s += n;
        len -= n;
    }
    return true;
}

size_t mu_utf8_whole(const char *s, size_t len)
{
    /* A character has at most four bytes, so an incomplete one has at most three. */
    for (size_t back = 1; back <= 3 && back <= len; back++) {
        unsigned char c = (unsigned char)s[len - back];
        if (c >= 0xc0) { /* the first byte of a character */
            return mu_utf8_sequence(s + len - back, back) == 0 ? len - back : len;
        }
        if (c < 0x80) {
            break;
        }
    }
    return len;
}

uint32_t mu_utf8_decode(const char *s, size_t len)
{
    /* The bits of the character in the first byte, by the length of the sequence (RFC
     * 3629). */
    static const unsigned char first_bits[] = {0, 0x7f, 0x1f, 0x0f, 0x07};
    uint32_t c = (unsigned char)s[0] & first_bits[len];
    for (size_t i = 1; i < len; i++) {
        c = c << 6 | ((unsigned char)s[i] & 0x3f);
    }
    return c;
}

bool mu_utf8_is_control(uint32_t c)
{
    return c < 0x20 || (c >= 0x7f && c < 0xa0) || c == 0x2028 || c == 0x2029 ||
           c == 0x200e || c == 0x200f || c == 0x061c || (c >= 0x202a && c <= 0x202e) ||
           (c >= 0x2066 && c <= 0x2069) || c == 0xfeff;
}

void mu_utf8_append_plain_json(struct mu_buf *out, const char *json)
{
    for (size_t len = strlen(json); len > 0;) {
        size_t n = mu_utf8_sequence(json, len);
        bool is_valid = n > 0;
        uint32_t c = is_valid ? mu_utf8_decode(json, n) : 0xfffd;
        n = is_valid ? n : 1;
        if (!is_valid || (mu_utf8_is_control(c) && c != '\n')) {
            /* Four digits are enough, because mu_utf8_is_control() knows no character
             * above U+FFFF. */
            (void)mu_buf_printf(out, "\\u%04x", c);
        } else {
            (void)mu_buf_append(out, json, n);
        }
        json += n;
        len -= n;
    }
}
