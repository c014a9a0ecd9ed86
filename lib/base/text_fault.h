/* Like mu_text_decode() of <muster/text.h>, for a caller that writes the place of an
 * error in its own form. Any thread may call it. */
#ifndef MU_BASE_TEXT_FAULT_H
#define MU_BASE_TEXT_FAULT_H

#include <muster/buf.h>

struct text_fault {
    size_t line, column; /* 0: the error has no place */
    const char *cause;   /* static */
};
int text_decode_with_fault(const char *data,
                           size_t len,
                           struct mu_buf *out,
                           struct text_fault *fault);

#endif
