/* The packet loss of one path, from the replies to its last 64 beats (paths.h). A zeroed
 * struct has seen none. It is pure. */
#ifndef PRV_LOSS_H
#define PRV_LOSS_H

#include <stdbool.h>
#include <stdint.h>

struct prv_loss {
    uint64_t unanswered; /* bit 0 is the latest beat */
    uint32_t beats;      /* since the first reply, up to 64 */
    bool is_lossy;
};

void prv_loss_sent(struct prv_loss *l);
/* `age` is the number of later beats. */
void prv_loss_answered(struct prv_loss *l, uint32_t age);
uint32_t prv_loss_percent(const struct prv_loss *l);

#endif
