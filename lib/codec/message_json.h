/* Converts messages (lib/domain/message.h) to compact JSON objects and back. Masters and
 * agents exchange these objects, framed by recordio.h. */
#ifndef MU_CODEC_MESSAGE_JSON_H
#define MU_CODEC_MESSAGE_JSON_H

#include "codec/json_util.h"
#include "domain/message.h"

/* The maximum size of a message in bytes. The limit is this high because a REREGISTER
 * message describes all tasks of an agent. */
#define MU_MESSAGE_MAX (64u * 1024 * 1024)

void message_encode(struct mu_buf *out, const struct mu_msg *m);
/* On success, the caller must release out. On an error, there is nothing to release. A
 * message type that this version does not know becomes MU_MSG_NONE. The caller must
 * ignore such a message, so that masters and agents of different versions can talk. */
MU_NODISCARD int
message_decode(const void *data, size_t len, struct mu_msg *out, struct mu_error *err);

/* The records of the registry and the journal use these four functions too. */
void framework_info_encode(struct mu_jw *w, const struct mu_framework_info *f);
void framework_info_decode(struct mu_jr *r,
                           const struct mu_jv *o,
                           struct mu_framework_info *out);
void agent_info_encode(struct mu_jw *w, const struct mu_agent_info *a);
void agent_info_decode(struct mu_jr *r, const struct mu_jv *o, struct mu_agent_info *out);

#endif
