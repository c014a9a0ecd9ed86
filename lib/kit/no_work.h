/* Callbacks for places where the ABI asks for a function and a plugin has no work. */
#ifndef PLUG_NO_WORK_H
#define PLUG_NO_WORK_H

#include <muster/error.h>

/* For a query whose caller needs only the number of rows, or the error. */
static inline void plug_ignore_row(void *arg, const void *row)
{
    (void)arg;
    (void)row;
}

/* The `start` of a plugin that begins no I/O. */
static inline int plug_start_nothing(void *instance, struct mu_error *err)
{
    (void)instance;
    (void)err;
    return 0;
}

#endif
