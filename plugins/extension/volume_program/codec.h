/* The JSON messages between the agent and its --volume_program, which attaches and
 * detaches external volumes. An order is the agent's request, and an answer is the
 * program's reply. See docs/design/volume-program.md. */
#ifndef VOLUME_PROGRAM_CODEC_H
#define VOLUME_PROGRAM_CODEC_H

#include <muster/buf.h>
#include <muster/volumes.h>

#define VOLUME_ORDER_MAX (1u << 20)
#define VOLUME_ANSWER_MAX (1u << 16)

/* Write the request as one line of JSON, for the program's stdin. */
void volume_order_encode(struct mu_buf *out, const struct mu_volume_order *o);

/* All members are NULL if the program has succeeded. The caller frees the members. */
struct volume_answer {
    char *busy; /* the other host that uses the volume */
    char *error;
};
MU_NODISCARD int volume_answer_decode(const void *data,
                                      size_t len,
                                      struct volume_answer *out,
                                      struct mu_error *err);

#endif
