/* Compares a release record with the schedulers. The result is the facts for the machine,
 * and the arguments of the commands that it may ask for. Nothing is changed. Loop thread.
 */
#ifndef REL_OBSERVATION_H
#define REL_OBSERVATION_H

#include "releases/record.h"

struct rel_observation { /* zeroed: empty */
    struct rel_facts facts;
    struct mu_strings selections; /* the ids of MU_CMD_SECRET_SELECT */
    /* For JOB_CMD_PUT: */
    MU_VEC(const struct job *) jobs;
    struct mu_strings deleted_jobs;
    struct mu_pairs expected_jobs;
    /* For the record, if its apps have just changed: */
    struct mu_pairs watched;
    bool is_adopted;
    char *problem; /* a sentence about work that the release must leave undone; NULL: none
                    */
    char *obstacle; /* a sentence about the conflict or the running job; NULL: none */
};

/* Errors: those of a scheduler that is not ready. Release `out` in any case. */
int rel_observe(const struct rel_record *r, struct rel_observation *out);
void rel_observation_release(struct rel_observation *o);

#endif
