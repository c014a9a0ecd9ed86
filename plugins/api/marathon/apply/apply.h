/* POST /muster/apply. See routes.h for what a handler does. */
#ifndef MRT_APPLY_H
#define MRT_APPLY_H

struct mrt_call;

void mrt_apply(struct mrt_call *c);

#endif
