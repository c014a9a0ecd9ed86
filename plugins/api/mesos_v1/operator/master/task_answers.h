/* The calls GET_TASKS and GET_STATE. A cluster can have 100,000 tasks, so HTTP clients
 * get these answers in pieces (common/pieces.h). Loop thread only. */
#ifndef MU_OPERATOR_MASTER_TASK_ANSWERS_H
#define MU_OPERATOR_MASTER_TASK_ANSWERS_H

#include <muster/locked/api.h>
#include <muster/locked/master.h>

#include "common/pieces.h"
#include "operator/operator_call.h"

/* `running` is the list of the answers that are being sent. */
void master_answer_tasks(const struct mu_master *master,
                         struct plug_pieces **running,
                         struct operator_call *c);
void master_answer_state(const struct mu_master *master,
                         struct plug_pieces **running,
                         struct operator_call *c);

#endif
