/* The access rules of a cluster with two teams. Tests use team_may() as the function
 * `may` of their struct mu_host.
 *
 * A request without a principal may do everything. "ann" and "ben" belong to the team
 * `a`, which owns the apps below /team-a, the role "team-a", and the tasks, executors and
 * frameworks of the user "ann". Ann may change what she sees, and run tasks as every
 * system user but "dba". Ben may only view. "ops" may do everything. "guard" may do
 * everything except change apps, "chief" everything except change the cluster, and
 * "clerk" everything except read logs. "tenant" may do everything except run tasks as
 * root. All other principals may do nothing. */
#ifndef TESTS_UNIT_COMMON_TEAM_RULES_H
#define TESTS_UNIT_COMMON_TEAM_RULES_H

#include <string.h>

#include <muster/host.h>

/* Everything that belongs to the other team has this string in its name. So a test can
 * find a leak by searching an answer for the string. */
#define TEAM_SECRET "team-b"

static inline bool team_may(const struct mu_host *h,
                            const char *principal,
                            enum mu_action action,
                            const char *object)
{
    (void)h;
    if (principal == NULL || strcmp(principal, "ops") == 0) {
        return true;
    }
    if (strcmp(principal, "guard") == 0) {
        return action != MU_ACTION_CHANGE_APPS;
    }
    if (strcmp(principal, "tenant") == 0) {
        return action != MU_ACTION_RUN_TASKS ||
               (object != NULL && strcmp(object, "root") != 0);
    }
    if (strcmp(principal, "clerk") == 0) {
        return action != MU_ACTION_ACCESS_LOGS;
    }
    if (strcmp(principal, "chief") == 0) {
        return action != MU_ACTION_CHANGE &&
               (action < MU_ACTION_OPERATE || action == MU_ACTION_KEEP_SECRETS);
    }
    bool is_ann = strcmp(principal, "ann") == 0;
    if (!is_ann && strcmp(principal, "ben") != 0) {
        return false;
    }
    bool is_own_app = object != NULL && strncmp(object, "/team-a", 7) == 0 &&
                      (object[7] == '/' || object[7] == '\0');
    bool is_own_user = object != NULL && strcmp(object, "ann") == 0;
    switch ((int)action) {
    case MU_ACTION_OPEN:
    case MU_ACTION_READ:
        return true;
    case MU_ACTION_VIEW_APPS:
        return is_own_app;
    case MU_ACTION_CHANGE_APPS:
        return is_own_app && is_ann;
    case MU_ACTION_VIEW_FRAMEWORKS:
        return is_own_user || (object != NULL && strcmp(object, "scheduler") == 0);
    case MU_ACTION_VIEW_TASKS:
    case MU_ACTION_VIEW_EXECUTORS:
        return is_own_user;
    case MU_ACTION_VIEW_ROLES:
        return object != NULL && strcmp(object, "team-a") == 0;
    case MU_ACTION_ACCESS_SANDBOXES:
    case MU_ACTION_RUN_IN_CONTAINERS:
        return is_own_user && is_ann;
    case MU_ACTION_RUN_TASKS:
        return is_ann && object != NULL && strcmp(object, "dba") != 0;
    default:
        return false;
    }
}

#endif
