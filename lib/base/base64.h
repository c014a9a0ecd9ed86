/* Base64 (RFC 4648) in its two alphabets. HTTP's basic authentication uses the standard
 * alphabet, with padding. JSON web tokens use the alphabet for URLs, without padding. Any
 * thread may call these functions. */
#ifndef MU_BASE_BASE64_H
#define MU_BASE_BASE64_H

#include <muster/buf.h>
#include <muster/error.h>

enum base64_form { BASE64_PADDED, BASE64_URL };

void base64_append(struct mu_buf *out,
                   const void *data,
                   size_t len,
                   enum base64_form form);
/* Append the decoded bytes to out. Returns MU_E_INVALID for a character outside the
 * alphabet, a wrong length or padding, or unused bits that are not 0. With these checks,
 * each value has exactly one valid encoding. Returns -E2BIG if `out` is full. */
MU_NODISCARD int
base64_decode(const char *text, size_t len, enum base64_form form, struct mu_buf *out);

#endif
