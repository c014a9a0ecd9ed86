/* The confined half of the unpacking: reads one archive from stdin, and writes its files
 * into a layer. It runs as a process of its own, which has never seen credentials.
 * Its stdout gets the report of tree.h. */
#ifndef IMG_EXTRACT_H
#define IMG_EXTRACT_H

#include <muster/error.h>

#define IMG_EXTRACT_MODE "extract"
/* The letters of FLAGS. The first two are explained in struct img_tree. */
#define IMG_HAS_LOWER "l"
#define IMG_HAS_EARLIER "e"
/* The writer verifies DIFF_ID, because it is the digest of the bytes that it sends. */
#define IMG_IS_PLAIN "p"

/* `args` are DIR, DIFF_ID and FLAGS. The process stays confined, so it should exit. */
MU_NODISCARD int img_extract(char **args, struct mu_error *err);

#endif
