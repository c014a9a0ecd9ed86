/* The title and the text of a message, for people. These functions are pure. */
#ifndef ALERTS_WORDS_H
#define ALERTS_WORDS_H

#include <muster/buf.h>

#include "kit/codec_routes.h"

enum { BODY_MAX = 4 * 1024 * 1024 };

/* The alerts take at most `max` bytes. A line about those that are left out may follow.
 */
void write_text(struct mu_buf *out, const json_t *message, size_t max);
void write_title(struct mu_buf *out, const json_t *message);

#endif
