/* Decodes the answers to requests. The code does no I/O. */
#ifndef ZK_ANSWERS_H
#define ZK_ANSWERS_H

#include "session.h"

/* Decode the rest of an answer. `code` is the operation code of the request. Before the
 * call, out->rc is the error from the answer's header. The result borrows the memory of
 * r, and the caller frees out->children. */
void zks_answer_decode(struct zkp_reader *r, int32_t code, struct zks_answer *out);

#endif
