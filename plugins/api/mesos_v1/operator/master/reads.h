/* The calls of the operator API that report the state of the cluster. Answers leave out
 * what the caller may not see. Loop thread only. */
#ifndef MU_OPERATOR_MASTER_READS_H
#define MU_OPERATOR_MASTER_READS_H

#include <muster/locked/api.h>
#include <muster/locked/master.h>

#include "mesos/master.pb-c.h"
#include "operator/operator_call.h"
#include "rights/viewer.h"
#include "views/allocations.h"

/* Queries the master on behalf of one principal, and hides the rows that the principal
 * may not see. The principal's name is borrowed. */
struct master_viewer {
    const struct mu_master *master;
    struct plug_viewer see;
};
void master_viewer_init(struct master_viewer *v,
                        const struct mu_master *master,
                        const char *principal);

void master_read_operations(const struct mu_master *master, struct operator_call *c);
void master_read_roles(const struct mu_master *master, struct operator_call *c);
void master_read_master(const struct mu_master *master, struct operator_call *c);

/* NULL if the offer has ended. The resources of `row` are not read. */
Mesos__V1__Offer *master_offer_message(const struct master_viewer *v,
                                       const struct mu_offer_row *row);
/* A framework without its offers. `sums` are those of PLUG_SUM_FRAMEWORKS. */
Mesos__V1__Master__Response__GetFrameworks__Framework *
master_framework_message(const struct mu_framework_row *row,
                         const struct plug_sums *sums);
Mesos__V1__Master__Response__GetExecutors__Executor *
master_executor_message(const struct mu_executor_row *row);

/* ---- what operators have set: weights, quotas and maintenance ---- */

void master_read_weights(const struct mu_master *master, struct operator_call *c);
void master_read_quota(const struct mu_master *master, struct operator_call *c);
void master_read_schedule(const struct mu_master *master, struct operator_call *c);
void master_read_machines(const struct mu_master *master, struct operator_call *c);
/* An agent with the resources that are allocated and offered there. */
Mesos__V1__Master__Response__GetAgents__Agent *
master_agent_message(const struct plug_viewer *v, const struct mu_agent_row *row);

#endif
