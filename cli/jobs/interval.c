/* See interval.h. */
#include "cli/jobs/interval.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include <muster/time.h>

#include "base/alloc.h"
#include "base/parse.h"
#include "os/beyond_posix.h"

enum {
    MINUTE_S = 60,
    HOUR_S = 3600,
    DAY_S = 86400,
    WEEK_S = 7 * DAY_S,
    DAYS_OF_ALL_MONTHS = 28
};

/* The three parts cannot be converted into each other, because months and days have no
 * fixed length. */
struct period {
    int64_t months, days, seconds;
};

/* A number that is too large counts as the largest one. */
static int64_t leading_number(const char *text)
{
    mu_auto_free char *digits = mu_xstrndup(text, strspn(text, "0123456789"));
    int64_t number;
    return mu_parse_i64(digits, &number, NULL) == 0 ? number : INT64_MAX;
}

static bool parse_period(const char *text, struct period *out)
{
    struct period p = {0};
    const struct {
        char letter;
        bool is_time;
        int64_t *part, factor;
    } units[] = {{'Y', false, &p.months, 12},     {'M', false, &p.months, 1},
                 {'W', false, &p.days, 7},        {'D', false, &p.days, 1},
                 {'H', true, &p.seconds, HOUR_S}, {'M', true, &p.seconds, MINUTE_S},
                 {'S', true, &p.seconds, 1}};
    bool is_time = false;
    if (*text++ != 'P') {
        return false;
    }
    for (size_t i = 0; i < MU_COUNT_OF(units); i++) {
        if (units[i].is_time && !is_time && *text == 'T') {
            is_time = true;
            text++;
        }
        size_t len = strspn(text, "0123456789");
        if (len > 0 && len < 10 && text[len] == units[i].letter &&
            units[i].is_time == is_time) {
            *units[i].part += units[i].factor * leading_number(text);
            text += len + 1;
        }
    }
    *out = p;
    return *text == '\0';
}

static int64_t seconds_of(const struct period *p)
{
    return (p->months * 31 + p->days) * DAY_S + p->seconds;
}

int64_t cli_duration_seconds(const char *text)
{
    struct period p;
    return parse_period(text, &p) ? seconds_of(&p) : 0;
}

/* Chronos keeps the digits of a local start, and replaces its offset. */
static bool parse_start(const char *text, bool is_local, int64_t *out_ms)
{
    const char *time = text + strcspn(text, "T");
    int digits = (int)(time - text) + (int)strcspn(time, "Z+-");
    bool has_seconds = strchr(time, ':') != os_find_last(text, ':', (size_t)digits);
    mu_auto_free char *whole =
        mu_xasprintf("%.*s%s%s", digits, text, has_seconds ? "" : ":00",
                     is_local || text[digits] == '\0' ? "Z" : text + digits);
    return mu_time_parse(whole, out_ms, NULL) == 0;
}

struct field {
    char s[16];
};

/* Every step-th of `count` values from `first` on, so that `value` is among them. */
static struct field every(int step, int value, int first, int count)
{
    struct field f = {"*"};
    unsigned char from = (unsigned char)(first + (value - first) % step);
    if (step == count) {
        (void)snprintf(f.s, sizeof(f.s), "%hhu", from);
    } else if (step > 1 && from == 0) {
        (void)snprintf(f.s, sizeof(f.s), "*/%hhu", (unsigned char)step);
    } else if (step > 1) {
        (void)snprintf(f.s, sizeof(f.s), "%hhu-%hhu/%hhu", from,
                       (unsigned char)(first + count - 1), (unsigned char)step);
    }
    return f;
}

static bool divides(int64_t part, int64_t unit, int64_t whole)
{
    return part > 0 && part % unit == 0 && whole % part == 0;
}

/* Write the line, or return false. A period fits if it divides the next larger unit. */
static bool write_cron(const struct period *p, const struct tm *t, char *out, size_t size)
{
    int64_t s = p->days * DAY_S + p->seconds;
    int minute = t->tm_min, hour = t->tm_hour;
    if (p->months > 0) {
        bool is_in_each =
            t->tm_mday <= DAYS_OF_ALL_MONTHS || (p->months == 12 && t->tm_mon != 1);
        return s == 0 && divides(p->months, 1, 12) && is_in_each &&
               snprintf(out, size, "%d %d %d %s *", minute, hour, t->tm_mday,
                        every((int)p->months, t->tm_mon + 1, 1, 12).s) > 0;
    }
    if (divides(s, MINUTE_S, HOUR_S)) {
        return snprintf(out, size, "%s * * * *",
                        every((int)s / MINUTE_S, minute, 0, 60).s) > 0;
    }
    if (divides(s, HOUR_S, DAY_S)) {
        return snprintf(out, size, "%d %s * * *", minute,
                        every((int)s / HOUR_S, hour, 0, 24).s) > 0;
    }
    return s == WEEK_S &&
           snprintf(out, size, "%d %d * * %d", minute, hour, t->tm_wday) > 0;
}

int cli_interval_convert(const char *text,
                         bool is_local,
                         int64_t now_ms,
                         struct cli_interval *out,
                         struct mu_error *err)
{
    const char *first = strchr(text, '/'), *last = strrchr(text, '/');
    mu_auto_free char *start =
        first == last ? NULL : mu_xstrndup(first + 1, (size_t)(last - first - 1));
    struct period p;
    int64_t start_ms = 0;
    struct tm t;
    if (start == NULL || text[0] != 'R' ||
        text + 1 + strspn(text + 1, "0123456789") != first ||
        !parse_period(last + 1, &p) ||
        (start[0] != '\0' && !parse_start(start, is_local, &start_ms)) ||
        gmtime_r(&(time_t){start_ms / 1000}, &t) == NULL) {
        return mu_fail(err, MU_E_INVALID, "cannot be read");
    }
    struct cli_interval i = {.period_s = seconds_of(&p),
                             .seconds = t.tm_sec,
                             .has_no_start = start[0] == '\0'};
    /* A local start is known only up to the zone's offset. */
    int64_t ahead_s = (start_ms - now_ms) / 1000, doubt_s = is_local ? 14 * HOUR_S : 0;
    int64_t count = text + 1 == first ? -1 : leading_number(text + 1);
    if (count == 1 && ahead_s > doubt_s) {
        (void)snprintf(i.cron, sizeof(i.cron), "%d %d %d %d * %d", t.tm_min, t.tm_hour,
                       t.tm_mday, t.tm_mon + 1, t.tm_year + 1900);
    } else if (count > 0) {
        return mu_fail(err, MU_E_INVALID,
                       "has a number of repetitions, which a cron line cannot have");
    } else if (count < 0 && !write_cron(&p, &t, i.cron, sizeof(i.cron))) {
        return mu_fail(err, MU_E_INVALID, "fits no cron line");
    } else if (count < 0) {
        i.begins_later = ahead_s > i.period_s + doubt_s;
        i.ignores_clock = is_local && p.seconds > HOUR_S;
    }
    *out = i;
    return 0;
}
