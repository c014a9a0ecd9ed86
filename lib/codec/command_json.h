/* Converts commands and containers to compact JSON and back. Both tasks and executors
 * have these two parts. */
#ifndef MU_CODEC_COMMAND_JSON_H
#define MU_CODEC_COMMAND_JSON_H

#include "codec/json_util.h"

void command_encode(struct mu_jw *w, const struct mu_command *c);
void command_decode(struct mu_jr *r, const struct mu_jv *o, struct mu_command *c);
void command_decode_without_env(struct mu_jr *r,
                                const struct mu_jv *o,
                                struct mu_command *c);
void container_encode(struct mu_jw *w, const struct mu_container_info *c);
void container_decode(struct mu_jr *r,
                      const struct mu_jv *o,
                      struct mu_container_info *c);

#endif
