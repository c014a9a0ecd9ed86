/* See words.h. */
#include "common/older/words.h"

#include <string.h>

/* ---- exit statuses and hidden names ---- */

/* ---- refusals, waits and releases ---- */
