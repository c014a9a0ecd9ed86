/* The result of a check that nobody can run, because an agent of Mesos runs the task. The
 * check has neither passed nor failed, and the health of the task does not depend on it.
 * The result is not known, has the status below, and its `cause` gives the reason. */
#ifndef MU_COMMON_CHECK_LEFT_OUT_H
#define MU_COMMON_CHECK_LEFT_OUT_H

#include <muster/task.h>

#define PLUG_CHECK_LEFT_OUT (-1)

static inline bool plug_check_is_left_out(const struct mu_check_result *r)
{
    return !r->is_known && r->status == PLUG_CHECK_LEFT_OUT;
}

#endif
