/* Finds values of flags that are valid, but can hardly mean what their author meant. The
 * process starts with such a value, because an earlier version did, and logs a
 * warning. */
#ifndef MU_FLAGS_DOUBTS_H
#define MU_FLAGS_DOUBTS_H

#include <muster/buf.h>

struct flags;

/* Append one line to `warnings` for each doubt. */
void flags_doubt(const struct flags *f, struct mu_buf *warnings);

#endif
