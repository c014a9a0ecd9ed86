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

/* ---- refusals, waits and releases ---- */

/* Return the code (peers/refusal.h) of an answer with this status and message, or "". */
const char *plug_older_refusal(long status, const char *message);
/* Return the member `why_kind` of a task with this `why`: "wait", "check" or "". */
const char *plug_older_why_kind(const char *why);
/* Return the member `detail` of a run with this reason, or NULL. */
const char *plug_older_run_detail(const char *reason);

/* Muster repeats Marathon's words for a text that does not match its pattern. Marathon
 * has no code for this fault, so these words serve as the code in all versions. */
bool plug_is_marathon_pattern_fault(const char *fault);

#endif
