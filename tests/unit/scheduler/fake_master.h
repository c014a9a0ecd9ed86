/* The parts of the fake master (fake_master.c) that world.c uses. Tests include world.h
 * only. */
#ifndef TEST_SCHEDULER_FAKE_MASTER_H
#define TEST_SCHEDULER_FAKE_MASTER_H

#include "world.h"

/* An agent repeats an update after this time if the scheduler has not acknowledged it. */
#define FAKE_RESEND_MS 10000
/* The master does not repeat a declined offer before this time has passed. */
#define FAKE_INTERVAL_MS 1000

void fake_on_message(struct world *w, const struct mu_msg *m);
void fake_send_first(struct world *w, struct fake_task *t);

#endif
