/* See base64.h. */
#include "base/base64.h"

#include <errno.h>
#include <string.h>

#define COMMON "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"

static const char *const alphabets[] = {
    [BASE64_PADDED] = COMMON "+/",
    [BASE64_URL] = COMMON "-_",
};

void base64_append(struct mu_buf *out,
                   const void *data,
                   size_t len,
                   enum base64_form form)
{
    const char *letters = alphabets[form];
    const uint8_t *in = data;
    for (size_t i = 0; i < len; i += 3) {
        size_t n = len - i < 3 ? len - i : 3;
        uint32_t bits = (uint32_t)in[i] << 16 | (n > 1 ? (uint32_t)in[i + 1] << 8 : 0) |
                        (n > 2 ? in[i + 2] : 0);
        char four[4] = {'=', '=', '=', '='};
        for (size_t k = 0; k <= n; k++) {
            four[k] = letters[bits >> (18 - 6 * k) & 63];
        }
        (void)mu_buf_append(out, four, form == BASE64_PADDED ? 4 : n + 1);
    }
}

/* The value of a character, or -1. */
static int value_of(char c, const char *letters)
{
    const char *at = c != '\0' ? strchr(letters, c) : NULL;
    return at != NULL ? (int)(at - letters) : -1;
}

int base64_decode(const char *text, size_t len, enum base64_form form, struct mu_buf *out)
{
    if (form == BASE64_PADDED) {
        if (len % 4 != 0) {
            return MU_E_INVALID;
        }
        for (int i = 0; i < 2 && len > 0 && text[len - 1] == '='; i++) {
            len--;
        }
    }
    if (len % 4 == 1) {
        return MU_E_INVALID;
    }
    uint32_t bits = 0;
    unsigned count = 0;
    for (size_t i = 0; i < len; i++) {
        int value = value_of(text[i], alphabets[form]);
        if (value < 0) {
            return MU_E_INVALID;
        }
        bits = bits << 6 | (uint32_t)value;
        count += 6;
        if (count >= 8) {
            count -= 8;
            (void)mu_buf_putc(out, (char)(bits >> count & 255));
        }
    }
    if ((bits & ((1u << count) - 1)) != 0) {
        return MU_E_INVALID;
    }
    return mu_buf_ok(out) ? 0 : -E2BIG;
}
