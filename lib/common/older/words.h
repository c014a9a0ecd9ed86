/* Reads facts out of the sentences of Muster 0.2.0 and older.
 *
 * Programs read members, and people read sentences. But an older peer sends some facts
 * only as English, and older stored data holds them only in this form. This is the one
 * file that matches such sentences. Call it only if the member is missing.
 *
 * The words here are those of released versions, so they never change. The functions are
 * pure: state machines, plugins and the command line may call them, on any thread. */
#ifndef MU_COMMON_OLDER_WORDS_H
#define MU_COMMON_OLDER_WORDS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* ---- exit statuses and hidden names ---- */

/* ---- refusals, waits and releases ---- */

#endif
