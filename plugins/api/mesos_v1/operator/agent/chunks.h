/* Extracts the body from an HTTP request that arrives piece by piece: a body of a known
 * length, or one in chunks (RFC 9112, section 7.1). This module does no I/O, and any
 * thread may use it. */
#ifndef MU_OPERATOR_AGENT_CHUNKS_H
#define MU_OPERATOR_AGENT_CHUNKS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <muster/abi.h>

struct chunks {
    int state;     /* private, see chunks.c */
    uint64_t left; /* bytes that remain of the chunk or of the body */
    unsigned digits;
    bool is_chunked, is_over;
};

/* If has_length is true, the body has `length` bytes. Otherwise it is chunked. */
void chunks_init(struct chunks *c, bool has_length, uint64_t length);
/* Take the next piece of the body from the front of data. Returns how many bytes of data
 * were used, or MU_E_PROTOCOL. *out_len can be 0, and then *out is not set. Call this
 * function again until all data is used or c->is_over is true. */
MU_NODISCARD long chunks_take(
    struct chunks *c, const char *data, size_t len, const char **out, size_t *out_len);

#endif
