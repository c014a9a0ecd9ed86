/* Converts integers, thousandths and doubles to decimal text. Any thread may call these
 * functions. */
#ifndef MU_BASE_DECIMAL_H
#define MU_BASE_DECIMAL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define MU_DECIMAL_TEXT 32

/* Write v to out, which has MU_DECIMAL_TEXT bytes. Returns the length. The other
 * functions of this file use `out` and the return value in the same way. */
size_t mu_u64_format(uint64_t v, char *out);
size_t mu_hex_format(uint64_t v, char *out); /* in lower case, without a prefix */
size_t mu_i64_format(int64_t v, char *out);
/* 300 becomes "0.3". 1000 becomes "1", or "1.0" with always_point. */
size_t mu_milli_format(int64_t milli, bool always_point, char *out);
/* Write the shortest text that is parsed as the same double. v must be finite. */
size_t mu_double_format(double v, char *out);

#endif
