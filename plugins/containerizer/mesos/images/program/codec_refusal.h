/* Reads the reason from the body of a registry's error response, in the form of the OCI
 * Distribution Specification, "Error Codes". The body is untrusted. Does no I/O. */
#ifndef IMG_CODEC_REFUSAL_H
#define IMG_CODEC_REFUSAL_H

#include <stddef.h>

/* Returns ": REASON" on one line, or "" if the body has none. The caller frees it. */
char *img_decode_refusal(const char *body, size_t len);

#endif
