/* The mode `unpack` (program_calls.h). A few threads each take one layer after the other.
 *
 * A layer is unpacked alone, without those below. It grows in PATH.partial, and gets its
 * name when it is complete. After a failure, the other threads begin no further layer. */
#ifndef IMG_UNPACK_H
#define IMG_UNPACK_H

#include <muster/error.h>

/* `args` are SOURCE and the layers, and end with NULL. */
MU_NODISCARD int img_unpack(char **args, struct mu_error *err);

#endif
