/* The offsets of one time zone, from a TZif file (RFC 8536).
 *
 * The file lists past clock changes, and ends with a rule for all later ones. Moments are
 * seconds since 1970 in UTC. All functions are pure. */
#ifndef MU_CRON_ZONE_H
#define MU_CRON_ZONE_H

#include "cron/cron.h"

/* No zone is further from UTC than this (RFC 8536, section 3.2). */
#define CRON_OFFSET_MAX_S (26 * 3600)

/* A date in each year and a local time, as the variable TZ of POSIX writes them. */
struct cron_yearly {
    char form; /* 'M': month, week and weekday. 'J': day from 1. 'D': day from 0 */
    int month, week, day;
    int32_t time_s;
};

struct cron_change {
    int64_t at_s;
    int32_t offset_s; /* from then on */
};

struct cron_zone { /* zeroed: UTC */
    int32_t first_offset_s;
    struct cron_change *changes; /* in ascending order */
    size_t change_count;
    /* If has_rule, the rule counts from the last change on. */
    bool has_rule, has_summer;
    int32_t standard_offset_s, summer_offset_s;
    struct cron_yearly summer_start, summer_end;
};

/* A stretch of time with one offset. */
struct cron_span {
    int32_t offset_s;
    int64_t end_s; /* the first moment behind it; INT64_MAX: none */
};

/* Errors: MU_E_INVALID. */
MU_NODISCARD int cron_zone_decode(const uint8_t *data,
                                  size_t size,
                                  struct cron_zone *out,
                                  struct mu_error *err);
void cron_zone_release(struct cron_zone *zone);
/* The span that holds at_s. */
struct cron_span cron_zone_span(const struct cron_zone *zone, int64_t at_s);

#endif
