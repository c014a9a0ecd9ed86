/* The fields of the lines that codec.h describes. The names are stored and sent to other
 * masters, so none may change. */
#ifndef IDENTITIES_SHAPES_H
#define IDENTITIES_SHAPES_H

#include "kit/shapes.h"

/* clang-format off */

#define PLACE_FIELDS(F) \
    F(TEXT_ID, agent) F(TEXT, hostname) F(NUMBER, port) F(FLAG, proven)
PLUG_SHAPE(PLACE, PLACE_FIELDS);

#define CREDENTIAL_FIELDS(F) \
    F(TEXT_ID, id) F(TEXT, name) F(TEXT, hash) F(TEXT, next) \
    F(RECORD_LIST, places, PLACE) F(FLAG, bound) F(FLAG, master) F(FLAG, revoked) \
    F(NUMBER, stamp)
PLUG_SHAPE(CREDENTIAL, CREDENTIAL_FIELDS);

#define POLICY_FIELDS(F) F(LIST, masters) F(LIST, shared)
PLUG_SHAPE(POLICY, POLICY_FIELDS);

/* clang-format on */

#endif
