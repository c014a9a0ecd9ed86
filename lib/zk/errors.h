/* The errors of ZooKeeper, which struct zks_answer contains. The code does no I/O. */
#ifndef ZK_ERRORS_H
#define ZK_ERRORS_H

#include <stdbool.h>

/* Return true if the answer was lost, so that the operation may or may not have been
 * applied. */
bool zks_is_unknown(int rc);
/* "no node", "bad version", ... Never NULL. */
const char *zks_error_text(int rc);

#endif
