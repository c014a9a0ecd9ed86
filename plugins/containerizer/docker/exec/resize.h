/* Sets the size of an exec's terminal. The engine can do that only while the program
 * runs, and it may answer late. So this module keeps the newest size until the engine has
 * accepted it. Loop thread. */
#ifndef DKR_EXEC_RESIZE_H
#define DKR_EXEC_RESIZE_H

#include "instance.h"

struct dkr_call;

/* The owner initializes this struct with zeros. Nothing needs to be released after
 * dkr_resize_stop(). */
struct dkr_resize {
    struct dkr_instance *in;
    const char *exec_id; /* NULL: the program was not started yet */
    uint16_t rows, columns;
    bool is_due; /* the engine does not know the size yet */
    unsigned failures;
    struct dkr_call *call;
    struct mu_timer *timer;
};

void dkr_resize_to(struct dkr_resize *r, uint16_t rows, uint16_t columns);
/* Call this when the engine starts the program. exec_id is borrowed until
 * dkr_resize_stop(). */
void dkr_resize_begin(struct dkr_resize *r, struct dkr_instance *in, const char *exec_id);
/* This function may be called in any state, and more than once. */
void dkr_resize_stop(struct dkr_resize *r);

#endif
