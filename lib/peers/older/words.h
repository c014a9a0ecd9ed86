/* Reads facts out of the sentences of Mesos and Marathon, and out of the status updates
 * that Muster 0.2.0 and older have stored. Call these functions only if the field is
 * missing. The words never change. The functions are pure, so any thread may call them.
 */
#ifndef MU_COMMON_OLDER_WORDS_H
#define MU_COMMON_OLDER_WORDS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Find the wait status in the message of a terminal update, which may be NULL. Mesos uses
 * the same words for a program that has exited. */
bool plug_older_wait_status(const char *message, uint16_t *out);
/* If the message says no more than a wait status, return MU_END_OF_COMMAND or
 * MU_END_OF_CONTAINER and set *out. Otherwise return MU_END_UNKNOWN. */
uint8_t plug_older_plain_end(const char *message, uint16_t *out);

/* Muster repeats Marathon's words for a text that does not match its pattern. Marathon
 * has no code for this fault, so these words serve as the code in all versions. */
bool plug_is_marathon_pattern_fault(const char *fault);

#endif
