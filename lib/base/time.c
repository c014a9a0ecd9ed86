/* Converts wall-clock time from milliseconds since 1970 to ISO 8601 text in UTC, and
 * back. As in POSIX time, there are no leap seconds. */
#include <muster/time.h>

#include <stdio.h>

#include "base/calendar.h"

#define MS_PER_DAY INT64_C(86400000)

static char *put_number(char *at, int digits, int v, char behind)
{
    for (int i = digits; i > 0; i--) {
        at[i - 1] = (char)('0' + v % 10);
        v /= 10;
    }
    at[digits] = behind;
    return at + digits + 1;
}

void mu_time_format(int64_t wall_ms, char *out)
{
    int64_t days = wall_ms / MS_PER_DAY;
    int64_t rest = wall_ms % MS_PER_DAY;
    /* C's division rounds towards 0. For a time before 1970, the day must be rounded down
     * instead. */
    if (rest < 0) {
        rest += MS_PER_DAY;
        days--;
    }
    struct mu_date c = mu_date_from_days(days);
    int ms = (int)(rest % 1000);
    int s = (int)(rest / 1000);
    /* A response may contain thousands of dates, so avoid the slow snprintf() for all
     * years that have four digits. */
    if (c.year >= 0 && c.year <= 9999) {
        out = put_number(out, 4, (int)c.year, '-');
        out = put_number(out, 2, c.month, '-');
        out = put_number(out, 2, c.day, 'T');
        out = put_number(out, 2, s / 3600, ':');
        out = put_number(out, 2, s / 60 % 60, ':');
        out = put_number(out, 2, s % 60, '.');
        out = put_number(out, 3, ms, 'Z');
        *out = '\0';
        return;
    }
    int len =
        snprintf(out, MU_TIME_TEXT, "%04lld-%02d-%02dT%02d:%02d:%02d.%03dZ",
                 (long long)c.year, c.month, c.day, s / 3600, s / 60 % 60, s % 60, ms);
    if (len >= MU_TIME_TEXT) { /* a year has at most nine digits, but gcc cannot tell */
        out[0] = '\0';
    }
}

/* Read exactly `digits` digits at *p, and advance *p past them. */
static bool take_number(const char **p, int digits, int *out)
{
    int v = 0;
    for (int i = 0; i < digits; i++) {
        char c = (*p)[i];
        if (c < '0' || c > '9') {
            return false;
        }
        v = v * 10 + (c - '0');
    }
    *p += digits;
    *out = v;
    return true;
}

static bool take_char(const char **p, const char *any_of)
{
    for (const char *c = any_of; *c != '\0'; c++) {
        if (**p == *c) {
            (*p)++;
            return true;
        }
    }
    return false;
}

static bool take_date(const char **p, int64_t *out_days)
{
    int year;
    struct mu_date c;
    if (!take_number(p, 4, &year) || !take_char(p, "-") || !take_number(p, 2, &c.month) ||
        !take_char(p, "-") || !take_number(p, 2, &c.day)) {
        return false;
    }
    c.year = year;
    if (c.month < 1 || c.month > 12 || c.day < 1 ||
        c.day > mu_days_in_month(c.year, c.month)) {
        return false;
    }
    *out_days = mu_date_to_days(c);
    return true;
}

/* Read hh:mm[:ss[.fraction]]. The fraction is cut off after milliseconds. */
static bool take_clock(const char **p, int64_t *out_ms)
{
    int hour;
    int minute;
    int second = 0;
    int ms = 0;
    if (!take_number(p, 2, &hour) || !take_char(p, ":") || !take_number(p, 2, &minute)) {
        return false;
    }
    if (take_char(p, ":")) {
        if (!take_number(p, 2, &second)) {
            return false;
        }
        if (take_char(p, ".,")) {
            int digits = 0;
            int digit;
            for (; take_number(p, 1, &digit); digits++) {
                ms = digits < 3 ? ms * 10 + digit : ms;
            }
            if (digits == 0) {
                return false;
            }
            /* ".5" means 500 ms. */
            for (; digits < 3; digits++) {
                ms *= 10;
            }
        }
    }
    *out_ms = ((hour * 60 + minute) * 60 + second) * INT64_C(1000) + ms;
    return hour <= 23 && minute <= 59 && second <= 59;
}

/* Read a time zone: Z, +hh:mm, +hhmm or +hh. */
static bool take_offset(const char **p, int64_t *out_ms)
{
    *out_ms = 0;
    if (take_char(p, "Zz")) {
        return true;
    }
    bool west = **p == '-';
    int hour;
    int minute = 0;
    if (!take_char(p, "+-") || !take_number(p, 2, &hour)) {
        return false;
    }
    /* The minutes are optional, but a colon must be followed by minutes. */
    bool colon = take_char(p, ":");
    if ((colon || **p != '\0') && !take_number(p, 2, &minute)) {
        return false;
    }
    *out_ms = (hour * 60 + minute) * INT64_C(60000) * (west ? -1 : 1);
    return hour <= 23 && minute <= 59;
}

int mu_time_parse(const char *text, int64_t *out_wall_ms, struct mu_error *err)
{
    const char *p = text;
    int64_t days;
    int64_t clock_ms;
    int64_t offset_ms;
    if (!take_date(&p, &days) || !take_char(&p, "Tt") || !take_clock(&p, &clock_ms) ||
        !take_offset(&p, &offset_ms) || *p != '\0') {
        return mu_fail(err, MU_E_INVALID, "'%s' is not an ISO-8601 time", text);
    }
    *out_wall_ms = days * MS_PER_DAY + clock_ms - offset_ms;
    return 0;
}
