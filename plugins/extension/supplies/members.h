/* The leader's list of all masters and agents, with the latest report of each.
 *
 * A round visits a few agents in each tick and then the masters, asks those that are due,
 * and forgets those that have left. So a large cluster has longer rounds, and no more
 * load. A member of an older version has no report. Loop thread only. */
#ifndef SUP_MEMBERS_H
#define SUP_MEMBERS_H

#include "kit/master_calls.h"
#include "measure.h"
#include "reserve.h"
#include "verdict.h"

#define SUP_AGENT_PATH "/muster/supplies/agent"
#define SUP_MASTER_PATH "/muster/supplies/master"

struct sup_members {
    /* The owner sets the first members of a zeroed struct. */
    struct sup_meter *meter; /* it also has the host, the core and the jobs */
    uint64_t interval_ms;
    struct plug_calls calls;
    struct sup_reserve *reserve; /* of this process; NULL: no agent shall keep one */

    struct mu_map agents, masters; /* id -> struct sup_member */
    struct sup_member *self;       /* the entry of this process; NULL: none yet */
    char *own_agent_id;
    struct mu_reader *reader; /* NULL: between two rounds */
    uint64_t round;
    struct mu_timer *timer;
};

void sup_members_start(struct sup_members *all);
void sup_members_stop(struct sup_members *all);
/* Take an encoded report of this process. */
void sup_members_own_report(struct sup_members *all, const char *line);
void sup_members_judge(const struct sup_members *all, struct sup_verdict *v);
/* NULL: the agent has no recent report. */
const struct sup_report *sup_members_get(const struct sup_members *all,
                                         const char *agent_id);
/* Also from an old report. NULL: the agent has not told it. */
const char *sup_members_platform(const struct sup_members *all, const char *agent_id);

#endif
