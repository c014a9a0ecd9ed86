/* Checks that text is valid UTF-8 (RFC 3629): each character has its shortest form, is
 * not a surrogate, and is at most U+10FFFF. Any thread may call these functions. */
#ifndef MU_BASE_UTF8_H
#define MU_BASE_UTF8_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <muster/buf.h>

/* Return the length of the character at s, from 1 to 4 bytes, or 0 if it is not valid.
 * len must be greater than 0. */
size_t mu_utf8_sequence(const char *s, size_t len);
bool mu_utf8_is_valid(const char *s, size_t len);
/* If the text ends with an incomplete character, return the length without it. Otherwise
 * return len. */
size_t mu_utf8_whole(const char *s, size_t len);
/* The character at s, whose length mu_utf8_sequence() has returned. */
uint32_t mu_utf8_decode(const char *s, size_t len);
/* Characters that a terminal obeys or that change the order of the text around them: C0
 * and C1 controls (ECMA-48), line separators, and the controls of bidirectional text
 * (Unicode, UAX 9). The byte-order mark U+FEFF is invisible, so two equal-looking names
 * could differ. */
bool mu_utf8_is_control(uint32_t c);
/* Append valid JSON, with \u escapes for the controls that JSON allows in strings. */
void mu_utf8_append_plain_json(struct mu_buf *out, const char *json);

#endif
