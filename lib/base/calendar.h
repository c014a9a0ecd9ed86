/* Converts dates to days since 1970, and back.
 *
 * The calendar is the Gregorian one, also for dates before its introduction. The
 * arithmetic follows Howard Hinnant's days_from_civil. It needs no time zone data and no
 * function of the C library. Any thread may call these functions. */
#ifndef MU_BASE_CALENDAR_H
#define MU_BASE_CALENDAR_H

#include <stdbool.h>
#include <stdint.h>

struct mu_date {
    int64_t year;
    int month, day; /* both count from 1 */
};

static inline int64_t mu_date_to_days(struct mu_date c)
{
    /* Each year begins in March here, so the leap day is the last day of the year and
     * does not shift any other day. */
    int64_t y = c.month <= 2 ? c.year - 1 : c.year;
    int64_t era = (y >= 0 ? y : y - 399) / 400;
    int64_t year_of_era = y - era * 400;
    int64_t day_of_year = (153 * (c.month + (c.month > 2 ? -3 : 9)) + 2) / 5 + c.day - 1;
    int64_t day_of_era =
        year_of_era * 365 + year_of_era / 4 - year_of_era / 100 + day_of_year;
    /* 400 years have 146097 days. 1970-01-01 is day 719468 of this count, which begins
     * with 0000-03-01. */
    return era * 146097 + day_of_era - 719468;
}

static inline struct mu_date mu_date_from_days(int64_t days)
{
    days += 719468;
    int64_t era = (days >= 0 ? days : days - 146096) / 146097;
    int64_t doe = days - era * 146097; /* day of the era, which has 400 years */
    int64_t yoe = (doe - doe / 1460 + doe / 36524 - doe / 146096) / 365;
    int64_t doy = doe - (365 * yoe + yoe / 4 - yoe / 100);
    int64_t mp = (5 * doy + 2) / 153; /* the month, where March is 0 */
    struct mu_date c = {
        .month = (int)(mp < 10 ? mp + 3 : mp - 9),
        .day = (int)(doy - (153 * mp + 2) / 5 + 1),
    };
    c.year = yoe + era * 400 + (c.month <= 2 ? 1 : 0);
    return c;
}

static inline int mu_days_in_month(int64_t year, int month)
{
    static const int days[] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    bool leap = (year % 4 == 0 && year % 100 != 0) || year % 400 == 0;
    return month == 2 && leap ? 29 : days[month - 1];
}

/* Sunday is 0. 1970-01-01 was a Thursday. */
static inline int mu_weekday(int64_t days)
{
    return (int)((days % 7 + 11) % 7);
}

#endif
