/* Reads the log of lego 4 and 5, which is the only place for its errors and for the CA's
 * times. */
#ifndef CERTIFICATES_LEGO_LOG_H
#define CERTIFICATES_LEGO_LOG_H

#include <stdbool.h>

#include <muster/buf.h>

#include "kit/codec_routes.h"

enum { CRT_LOG_MAX = 256 * 1024 };

struct crt_log {
    const char *directory; /* the CA's URL */
    struct mu_buf errors;  /* without lego's progress and advice */
    bool is_in_progress;   /* the last line with a time was no error */
    int64_t wait_ms;       /* not 0: lego sleeps this long, because the CA has said so */
};

void crt_log_add(struct crt_log *log, const char *line);
/* True if the CA does not know the account's key. */
bool crt_log_lacks_account(struct crt_log *log);
/* The answer of a failed order. `end` is the result of program_call(). This may ask the
 * CA for its Retry-After. */
json_t *crt_log_explain(struct crt_log *log, const json_t *input, int end);

#endif
