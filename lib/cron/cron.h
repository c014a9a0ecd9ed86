/* Cron lines in Metronome's dialect, and the moments at which they are due in a time
 * zone.
 *
 * Only cron_zone_get() touches the system, and the rest is pure. All moments are
 * milliseconds since 1970 in UTC. */
#ifndef MU_CRON_CRON_H
#define MU_CRON_CRON_H

#include <stdbool.h>
#include <stdint.h>

#include <muster/error.h>

struct cron_line;
struct cron_zone;
struct cron_zones; /* the zones that have been read; one thread only */

/* Errors: MU_E_INVALID, with a sentence that names the wrong field. That includes a line
 * whose date never comes, such as 31 February, but not one whose years have passed. */
MU_NODISCARD int
cron_parse(const char *text, struct cron_line **out, struct mu_error *err);
void cron_line_destroy(struct cron_line *line);
/* True if the line restricts the day of the month and the day of the week. Both must
 * match then, unlike in the cron of Unix. */
bool cron_restricts_both_days(const struct cron_line *line);

/* `folder` holds the tz database. NULL: the system's. */
struct cron_zones *cron_zones_create(const char *folder);
void cron_zones_destroy(struct cron_zones *zones);
/* Read a zone such as "Europe/Berlin", or find it among those that have been read. It
 * lives as long as `zones`. "UTC" needs no database. Errors: MU_E_NOT_FOUND and
 * MU_E_INVALID, with a sentence.
 *
 * Each call costs one stat(). If the system has updated the file, the zone keeps its
 * address and gets the new rules. If the file is gone or damaged, it keeps the old ones.
 */
MU_NODISCARD int cron_zone_get(struct cron_zones *zones,
                               const char *name,
                               const struct cron_zone **out,
                               struct mu_error *err);

/* The first due moment that is later than after_ms, or 0 if none follows.
 *
 * A time that a clock change skips is due once, at the change. A time that occurs twice
 * is due the first time. A line with `*` in its hour follows the clock instead. */
int64_t
cron_next(const struct cron_line *line, const struct cron_zone *zone, int64_t after_ms);
/* How far the zone's clock is ahead of UTC at a moment, in seconds. */
int32_t cron_zone_offset_s(const struct cron_zone *zone, int64_t at_ms);

#endif
