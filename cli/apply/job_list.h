/* Separates the jobs in users' files from the apps, because another route stores them.
 * These functions do no I/O. */
#ifndef MU_CLI_APPLY_JOB_LIST_H
#define MU_CLI_APPLY_JOB_LIST_H

#include <stdbool.h>

#include <jansson.h>

#include "base/vec.h"

struct cli_node;

struct cli_job_list {
    json_t *
        jobs; /* [{"group": "/shop", "job": DEFINITION}], as POST /muster/jobs takes it */
    MU_VEC(const struct cli_node *) nodes; /* for each job; NULL if it has none */
    json_t *groups;                        /* the ids of all groups but the root */
};

void cli_job_list_init(struct cli_job_list *list);
void cli_job_list_release(struct cli_job_list *list);

/* Add the jobs of a job, app, pod or group to the list, and remove them from their
 * groups. `node` is the source of the definition, and may be NULL. */
void cli_job_list_take(struct cli_job_list *list,
                       json_t *definition,
                       const struct cli_node *node);

#endif
