/* The modes `resolve` and `describe` (program_calls.h). */
#ifndef IMG_DESCRIBE_H
#define IMG_DESCRIBE_H

#include <muster/error.h>

/* `version` is a tag, or "sha256:DIGITS". */
MU_NODISCARD int
img_resolve(const char *source, const char *version, struct mu_error *err);
/* Fill the layout as skopeo would, but without the archives. `digest` has only the
 * digits. A manifest of schema 1 is stored unverified, and the agent refuses it. */
MU_NODISCARD int
img_describe(const char *source, const char *digest, struct mu_error *err);

#endif
