/* What a cron line means on a clock that never changes. due.c adds the time zone.
 *
 * A local time is the reading of that clock, in seconds since 1970-01-01 00:00. */
#ifndef MU_CRON_LINE_H
#define MU_CRON_LINE_H

#include "cron/cron.h"

#define CRON_NEVER INT64_MAX
#define CRON_DAY_S INT64_C(86400)

/* The first matching local time that is not before from_s, or CRON_NEVER. */
int64_t cron_line_match(const struct cron_line *line, int64_t from_s);
/* True if the line has `*` in its hour. */
bool cron_line_follows_clock(const struct cron_line *line);

#endif
