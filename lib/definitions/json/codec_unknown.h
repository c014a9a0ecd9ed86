/* Finds the members of a definition that no decoder has asked for. Marathon ignores such
 * members, and clients rely on that. But they are usually misspelled, so they get a
 * warning.
 *
 * There is no list of valid members. mrt_get() notes each name that a decoder looks up,
 * and the object in which it looks. An object in which nobody looks is a map, such as
 * `labels`, and may have any members. A decoder calls mrt_allow() for members that it
 * does not always look up. */
#ifndef MRT_CODEC_UNKNOWN_H
#define MRT_CODEC_UNKNOWN_H

#include <jansson.h>

#include "definitions/json/problems.h"

/* Note a look-up. key must be a constant. */
void mrt_unknown_note(struct mrt_problems *p, const json_t *o, const char *key);

struct mrt_subject {
    const char *kind; /* a constant: "apps", "pods" or "groups" */
    const char *id;   /* NULL: not known */
    /* The value of p->look_up_count before the decoders began with this definition. */
    size_t first_look_up;
    bool is_flat;             /* the values of the members are checked separately */
    const struct mu_app *app; /* its `fields` are known members; may be NULL */
};
/* Add the unknown members of a decoded definition to p, and forget its look-ups. */
void mrt_unknown_find(struct mrt_problems *p,
                      const json_t *definition,
                      const struct mrt_subject *subject);

#endif
