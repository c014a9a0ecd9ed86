/* Converts Chronos' repeating intervals (ISO 8601), such as R/2026-01-05T03:00:00Z/P1D,
 * to cron lines. These functions do no I/O. */
#ifndef MU_CLI_JOBS_INTERVAL_H
#define MU_CLI_JOBS_INTERVAL_H

#include <stdbool.h>
#include <stdint.h>

#include <muster/error.h>

struct cli_interval {
    char cron[64];      /* "": no repetition is left */
    int64_t period_s;   /* a month counts as 31 days */
    int seconds;        /* of the start, which the line drops */
    bool has_no_start;  /* the line counts from midnight */
    bool begins_later;  /* the line is also due before the start */
    bool ignores_clock; /* the period is in hours, but the line follows clock changes */
};

/* With `is_local`, the digits of the start are a time of the job's zone, and so is the
 * line. Otherwise the line is in UTC. Returns MU_E_INVALID, with the end of a sentence
 * that begins with the interval, if no line has the same times. */
MU_NODISCARD int cli_interval_convert(const char *text,
                                      bool is_local,
                                      int64_t now_ms,
                                      struct cli_interval *out,
                                      struct mu_error *err);
/* The seconds of a duration such as PT30M, or 0 if the text is none. */
int64_t cli_duration_seconds(const char *text);

#endif
