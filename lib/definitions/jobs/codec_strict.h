/* Metronome refuses a body with a missing or an unknown member. These functions add such
 * problems, for the readers of this folder. */
#ifndef MRT_CODEC_STRICT_H
#define MRT_CODEC_STRICT_H

#include "definitions/json/codec_value.h"

/* Each of these adds a problem if it returns false. */
bool mrt_require_object(const struct mrt_at *at, const json_t *value);
bool mrt_require_member(const struct mrt_at *at, const json_t *o, const char *key);

/* Add a problem for each member of `body` that no reader has looked up. first_look_up is
 * look_up_count of the problems before the readers began. */
void mrt_refuse_unknown(const struct mrt_at *at,
                        const json_t *body,
                        size_t first_look_up);

#endif
