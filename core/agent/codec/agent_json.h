/* Converts the records of the agent's journal (core/agent/machine/agent.h) to compact
 * JSON objects and back. */
#ifndef MU_AGENT_CODEC_AGENT_JSON_H
#define MU_AGENT_CODEC_AGENT_JSON_H

#include "agent/machine/agent.h"
#include "codec/json_util.h"

void agent_record_encode(struct mu_buf *out, const struct agent_record *r);
MU_NODISCARD int agent_record_decode(const void *data,
                                     size_t len,
                                     struct agent_record *out,
                                     struct mu_error *err);

#endif
