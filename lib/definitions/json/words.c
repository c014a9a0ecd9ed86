/* See words.h. */
#include "definitions/json/words.h"

#include <stdio.h>
#include <string.h>

#include <muster/resources.h>

#define NO_BREAK_SPACE "\xc2\xa0"

/* Return the length of the blank at the start of these len bytes. Returns 0 if they do
 * not start with a blank. */
static size_t blank_length(const char *s, size_t len)
{
    if (len >= 2 && memcmp(s, NO_BREAK_SPACE, 2) == 0) {
        return 2;
    }
    return len > 0 && strchr(" \t\r\n", s[0]) != NULL ? 1 : 0;
}

const char *mrt_word(const char *text, size_t *out_len)
{
    size_t len = strlen(text);
    for (size_t n; (n = blank_length(text, len)) > 0;) {
        text += n;
        len -= n;
    }
    while (len > 0) {
        /* A no-break space has two bytes in UTF-8, so look at the last two bytes if the
         * last byte alone is not a blank. */
        size_t n = blank_length(text + len - 1, 1);
        if (n == 0 && len >= 2) {
            n = blank_length(text + len - 2, 2) == 2 ? 2 : 0;
        }
        if (n == 0) {
            break;
        }
        len -= n;
    }
    *out_len = len;
    return text;
}

void mrt_word_trim(char *text)
{
    size_t len;
    const char *word = mrt_word(text, &len);
    memmove(text, word, len);
    text[len] = '\0';
}

/* Return true if the comma may be a thousands separator: it has one to three digits
 * before it and three digits after it. A number with a thousands separator never begins
 * with a zero, so "0,500" is a fraction. */
static bool may_be_thousands(const char *number, const char *comma)
{
    number += strspn(number, "+-");
    size_t before = (size_t)(comma - number);
    return number[0] != '0' && before >= 1 && before <= 3 &&
           strspn(comma + 1, "0123456789") == 3;
}

int mrt_word_milli(const char *text, int64_t *out_milli, struct mu_error *err)
{
    char number[64];
    size_t len;
    const char *word = mrt_word(text, &len);
    if (len == 0 || len >= sizeof(number)) {
        return mu_fail(err, MU_E_INVALID, "this is not a number");
    }
    (void)snprintf(number, sizeof(number), "%.*s", (int)len, word);
    char *comma = strchr(number, ',');
    if (comma != NULL) {
        /* People separate thousands in different ways. "1.000,5" and "1,000.5" cannot be
         * read without a guess. */
        if (strpbrk(comma + 1, ",.") != NULL || strchr(number, '.') != NULL) {
            return mu_fail(err, MU_E_INVALID,
                           "'%s' has several separators; write only the decimal point",
                           number);
        }
        if (may_be_thousands(number, comma)) {
            return mu_fail(
                err, MU_E_INVALID,
                "'%s' may be a fraction or thousands; write it without a comma", number);
        }
        *comma = '.';
    }
    return mu_milli_parse(number, out_milli, err);
}
