/* Sample values that several tests of codecs use. */
#ifndef TEST_CODEC_SAMPLES_H
#define TEST_CODEC_SAMPLES_H

#include <string.h>

#include <muster/task.h>

#include "base/alloc.h"

static inline void set(char *out, const char *text)
{
    memcpy(out, text, strlen(text) + 1);
}

static inline void fill_results(struct mu_check_results *results)
{
    struct mu_check_result *r = mu_check_results_add(results);
    *r = (struct mu_check_result){.is_known = true,
                                  .is_good = true,
                                  .failures = 2,
                                  .first_success_ms = 1399360089010,
                                  .last_success_ms = 1399360089011,
                                  .last_failure_ms = 1399360089012,
                                  .cause = mu_xstrdup("503 Service Unavailable"),
                                  .status = 503,
                                  .content_type = mu_xstrdup("text/plain"),
                                  .body = mu_xstrdup("not \"yet\"")};
    (void)mu_check_results_add(results); /* an empty result: the check has not run yet */
}

#endif
