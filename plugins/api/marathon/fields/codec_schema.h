/* Checks a value against a part of JSON Schema, which the plugin guide names.
 * Pure functions.
 *
 * As in Muster's own members, null means an absent member, and a number or a boolean may
 * be written as a text. The variables of a Compose file give only texts. */
#ifndef MRT_CODEC_SCHEMA_H
#define MRT_CODEC_SCHEMA_H

#include "definitions/json/codec_value.h"

/* Return a keyword of the schema that mrt_schema_read() would ignore, or NULL. */
const char *mrt_schema_unenforced(json_t *schema);
/* Return a new value with the types of the schema, or NULL after adding problems. `at` is
 * the place of the value itself. */
json_t *mrt_schema_read(const struct mrt_at *at, const json_t *schema, json_t *given);
/* Can mrt_schema_read() have made `stored` from `given`? */
bool mrt_schema_gives(json_t *given, const json_t *stored);

#endif
