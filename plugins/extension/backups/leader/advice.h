/* Advice for the status: the apps that have data and no `backup`. Loop thread. */
#ifndef BACKUPS_LEADER_ADVICE_H
#define BACKUPS_LEADER_ADVICE_H

#include "parts.h"

/* Tells nothing while the cluster has no target. */
void bk_advice_tell(const struct bk_env *env, const struct mu_problem_reader *reader);

#endif
