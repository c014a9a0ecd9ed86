/* Applies the rules of hiding.h to a part of a definition, for `muster diff` and for the
 * CLI's other texts. `member` is the part's path, such as "env.TOKEN". Pure functions. */
#ifndef MRT_CODEC_HIDING_H
#define MRT_CODEC_HIDING_H

#include <stdbool.h>

struct json_t;

bool mrt_member_is_secret(const char *member);
/* Return a copy without passwords, which the caller owns. NULL gives NULL. */
struct json_t *mrt_json_hidden(const char *member, struct json_t *v);

#endif
