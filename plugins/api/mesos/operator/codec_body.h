/* Checks the JSON that clients send. Any thread may call this. */
#ifndef MSO_OPERATOR_CODEC_BODY_H
#define MSO_OPERATOR_CODEC_BODY_H

#include <muster/error.h>

/* Check that the text is exactly one complete JSON value. Only such a text may be copied
 * into a larger JSON document. Returns 0, or MU_E_INVALID with the position of the
 * mistake in err. */
MU_NODISCARD int mso_body_check(const char *text, size_t len, struct mu_error *err);

#endif
