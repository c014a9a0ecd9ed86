/* Finds the moments at which a line is due in a zone. The rules for clock changes are
 * here. */
#include "cron/line.h"
#include "cron/zone.h"

/* The end of the year 9999. */
#define LAST_MOMENT_S INT64_C(253402300799)
/* A line that follows the clock may match only times that the zone skips each year. The
 * search for such a line ends after this time. */
#define SEARCH_S (CRON_DAY_S * 366 * 130)

/* The first moment at which the zone's clock shows a matching time. */
static int64_t
next_by_clock(const struct cron_line *line, const struct cron_zone *zone, int64_t after_s)
{
    for (int64_t from_s = after_s + 1; from_s < after_s + SEARCH_S;) {
        struct cron_span span = cron_zone_span(zone, from_s);
        int64_t local_s = cron_line_match(line, from_s + span.offset_s);
        if (local_s != CRON_NEVER && local_s - span.offset_s < span.end_s) {
            return local_s - span.offset_s;
        }
        /* Even if no time follows, the next change may bring one back. */
        if (local_s == CRON_NEVER &&
            span.end_s > after_s + INT64_C(2) * CRON_OFFSET_MAX_S) {
            break;
        }
        from_s = span.end_s;
    }
    return 0;
}

/* The latest time that the zone's clock has shown until at_s. After the clock was put
 * back, this is later than its reading. */
static int64_t latest_reading(const struct cron_zone *zone, int64_t at_s)
{
    int64_t latest_s = INT64_MIN;
    for (int64_t from_s = at_s - INT64_C(2) * CRON_OFFSET_MAX_S; from_s <= at_s;) {
        struct cron_span span = cron_zone_span(zone, from_s);
        int64_t reading_s = (span.end_s <= at_s ? span.end_s - 1 : at_s) + span.offset_s;
        latest_s = reading_s > latest_s ? reading_s : latest_s;
        from_s = span.end_s;
    }
    return latest_s;
}

/* A time is due when the clock reaches or passes it for the first time. This one rule
 * covers both the skipped and the repeated times. */
static int64_t
next_by_time(const struct cron_line *line, const struct cron_zone *zone, int64_t after_s)
{
    int64_t local_s = cron_line_match(line, latest_reading(zone, after_s) + 1);
    if (local_s == CRON_NEVER) {
        return 0;
    }
    int64_t from_s = local_s - CRON_OFFSET_MAX_S;
    for (;;) {
        struct cron_span span = cron_zone_span(zone, from_s);
        int64_t due_s = local_s - span.offset_s;
        if (due_s < span.end_s) {
            return due_s > from_s ? due_s : from_s;
        }
        from_s = span.end_s;
    }
}

int64_t
cron_next(const struct cron_line *line, const struct cron_zone *zone, int64_t after_ms)
{
    int64_t after_s = after_ms < 0 ? 0 : after_ms / 1000;
    if (after_s > LAST_MOMENT_S) {
        return 0;
    }
    return 1000 * (cron_line_follows_clock(line) ? next_by_clock(line, zone, after_s)
                                                 : next_by_time(line, zone, after_s));
}
