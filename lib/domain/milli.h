/* Converts decimal text to thousandths (milli-units). Any thread may call this
 * function. */
#ifndef MU_DOMAIN_MILLI_H
#define MU_DOMAIN_MILLI_H

#include <muster/error.h>

/* Like mu_milli_parse(). In addition, *out_lost reports whether a number other than 0 was
 * rounded to 0. */
MU_NODISCARD int mu_milli_parse_exact(const char *text,
                                      int64_t *out_milli,
                                      bool *out_lost,
                                      struct mu_error *err);

#endif
