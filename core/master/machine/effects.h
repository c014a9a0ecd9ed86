/* Functions that add effects to the current step: messages, the closing of links, and log
 * lines. After the step, the driver carries out the effects in the order in which they
 * were added. master.h explains steps and links. */
#ifndef MU_MASTER_MACHINE_EFFECTS_H
#define MU_MASTER_MACHINE_EFFECTS_H

#include "master/machine/structs.h"

struct master_effect *master_effect(struct master *m, enum master_effect_type type);
/* Takes over the content of msg. Link 0 means that the peer is not connected. In that
 * case this function only releases msg. */
void master_send(struct master *m, uint64_t link, struct mu_msg *msg);
/* Close the link when all messages on it are sent. On link 0 this does nothing. */
void master_close(struct master *m, uint64_t link);
void master_log(struct master *m, int level, const char *fmt, ...) MU_PRINTF(3, 4);
static inline void master_count(struct master *m, enum master_counter c)
{
    m->counters[c]++;
}

#endif
