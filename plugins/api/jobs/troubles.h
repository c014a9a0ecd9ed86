/* The problems of stored jobs, for `muster status` and the alerts: a last run that has
 * failed or was missed, a run that does not start or does not end, and a schedule that
 * starts nothing. Loop thread only. */
#ifndef JAP_TROUBLES_H
#define JAP_TROUBLES_H

#include <muster/problems.h>

/* As each_for of struct mu_problem_calls. instance is the struct jap. */
void jap_each_problem(void *instance, const struct mu_problem_reader *reader);

#endif
