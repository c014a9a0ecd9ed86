/* Converts times, durations and sizes from and to text. Code that decides by time, such
 * as whether a timeout is over, uses monotonic milliseconds that its caller passes in.
 * Wall-clock times are only stored and shown. */
#ifndef MU_TIME_H
#define MU_TIME_H

#include <muster/error.h>

MU_EXTERN_C_BEGIN

#define MU_NEVER_MS UINT64_MAX
#define MU_TIME_TEXT 32
#define MU_SIZE_TEXT 32

/* Milliseconds since 1970 -> "2014-05-06T07:08:09.010Z". out holds MU_TIME_TEXT bytes. */
MU_API void mu_time_format(int64_t wall_ms, char *out);
/* Parse an ISO-8601 time with Z or an offset. Fractions of a second are optional.
 * MU_E_INVALID: text is not such a time. */
MU_API MU_NODISCARD int
mu_time_parse(const char *text, int64_t *out_wall_ms, struct mu_error *err);
/* Parse a duration into ms: "10secs", "500ms", "1.5mins", "2hrs", "1days", "3weeks",
 * "10us", "10ns", and s, m, h, d as units. A duration between 0 and 1 ms becomes 1 ms. */
MU_API MU_NODISCARD int
mu_duration_parse(const char *text, uint64_t *out_ms, struct mu_error *err);
/* Parse a size into bytes: "64MB", "1GB", "512KB", "10B". The units are powers of
 * 1024. */
MU_API MU_NODISCARD int
mu_bytes_parse(const char *text, uint64_t *out_bytes, struct mu_error *err);
/* Format a size for people, such as "512 MB" or "5.2 GB". mib_milli is in thousandths of
 * a MiB, the unit of resources. The size is rounded down, so that the text never promises
 * more than there is. out holds MU_SIZE_TEXT bytes. Since 0.4. */
MU_API void mu_size_format(int64_t mib_milli, char *out);

MU_EXTERN_C_END
#endif
