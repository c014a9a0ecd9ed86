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

/* Find the wait status in the message of a terminal update, which may be NULL. Mesos uses
 * the same words for a program that has exited. */
bool plug_older_wait_status(const char *message, uint16_t *out);
/* If the message says no more than a wait status, return MU_END_OF_COMMAND or
 * MU_END_OF_CONTAINER and set *out. Otherwise return MU_END_UNKNOWN. */
uint8_t plug_older_plain_end(const char *message, uint16_t *out);
/* The length of the stored reason of a job's run, up to the numbers of a quota. */
size_t plug_older_length_without_quota(const char *reason);

/* ---- refusals, waits and releases ---- */

#endif
