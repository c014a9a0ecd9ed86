/* See decimal.h.
 *
 * Integers are formatted without printf(), because a large HTTP response contains many
 * integers and printf() is slow.
 *
 * mu_double_format() searches for the shortest text by trial: it prints the double with
 * 15, 16 and 17 digits, and stops when parsing the text gives the same double. 17 digits
 * are always enough. Fewer than 15 need no trial, because "%.15g" drops trailing zeros.
 * Subnormal numbers are the exception: they have less precision, so their search starts
 * at 1 digit.
 *
 * Most numbers in responses are times and resources, which have at most three decimals.
 * format_thousandths() writes such a number directly, without the search. The result is
 * the same, because two different decimal numbers of at most 15 digits never convert to
 * the same double. */
#include "base/decimal.h"

#include <float.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"

size_t mu_u64_format(uint64_t v, char *out)
{
    size_t len = 1;
    for (uint64_t rest = v; rest >= 10; rest /= 100) {
        len += rest >= 100 ? 2 : 1;
    }
    /* Divisions of 64 bits depend on each other, so take two digits with each. */
    char *at = out + len;
    *at = '\0';
    for (; v >= 10; v /= 100) {
        unsigned two = (unsigned)(v % 100);
        *--at = (char)('0' + two % 10);
        *--at = (char)('0' + two / 10);
    }
    if (at > out) {
        *--at = (char)('0' + v);
    }
    return len;
}

size_t mu_hex_format(uint64_t v, char *out)
{
    size_t len = (size_t)(67 - __builtin_clzll(v | 1)) / 4;
    out[len] = '\0';
    for (size_t i = len; i > 0; i--, v >>= 4) {
        out[i - 1] = "0123456789abcdef"[v & 15];
    }
    return len;
}

/* Write a minus sign if v is negative. Returns the absolute value, even of INT64_MIN. */
static uint64_t take_sign(int64_t v, char *out, size_t *out_len)
{
    *out_len = v < 0 ? 1 : 0;
    if (v < 0) {
        *out = '-';
        return 0 - (uint64_t)v;
    }
    return (uint64_t)v;
}

size_t mu_i64_format(int64_t v, char *out)
{
    size_t len;
    uint64_t size = take_sign(v, out, &len);
    return len + mu_u64_format(size, out + len);
}

size_t mu_milli_format(int64_t milli, bool always_point, char *out)
{
    size_t len;
    uint64_t size = take_sign(milli, out, &len);
    len += mu_u64_format(size / 1000, out + len);
    unsigned rest = (unsigned)(size % 1000);
    if (rest == 0 && !always_point) {
        return len;
    }
    out[len++] = '.';
    do {
        out[len++] = (char)('0' + rest / 100);
        rest = rest % 100 * 10;
    } while (rest != 0);
    out[len] = '\0';
    return len;
}

/* Format v and return the length if v has at most three decimals. Otherwise return 0. */
static size_t format_thousandths(double v, char *out)
{
    /* The upper limit keeps the text within 15 digits. A number below the lower limit
     * would be rounded to 0. */
    if (fabs(v) >= 1e11 || fabs(v) < 0.0005) {
        return 0;
    }
    int64_t milli = llround(v * 1000.0);
    double back = (double)milli / 1000.0;
    return back >= v && back <= v ? mu_milli_format(milli, false, out) : 0;
}

size_t mu_double_format(double v, char *out)
{
    MU_PRE(isfinite(v));
    if (fpclassify(v) == FP_ZERO && !signbit(v)) {
        return mu_u64_format(0, out);
    }
    size_t len = format_thousandths(v, out);
    if (len > 0) {
        return len;
    }
    int n = 0;
    for (int digits = fabs(v) < DBL_MIN ? 1 : 15; digits <= 17; digits++) {
        n = snprintf(out, MU_DECIMAL_TEXT, "%.*g", digits, v);
        double back = strtod(out, NULL);
        if (back >= v && back <= v) {
            break;
        }
    }
    return (size_t)n;
}
