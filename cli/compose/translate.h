/* Translates a Compose project into a group of apps. It reads files only through the
 * struct cmp_world, and the same input and form always give the same result. */
#ifndef MU_CLI_COMPOSE_TRANSLATE_H
#define MU_CLI_COMPOSE_TRANSLATE_H

#include "cli/compose/reading/project.h"

struct cmp_result {
    json_t *group; /* NULL if there are errors */
    /* The name of each secret that the project brings along -> its value in Base64, or
     * null without `reads_secrets`. */
    json_t *secrets;
    json_t *places;            /* an app's id -> "FILE:LINE:COLUMN" of its service */
    json_t *inactive;          /* the ids of the services whose profiles are off */
    json_t *storage;           /* see volumes.h */
    json_t *errors, *warnings; /* the keys are the messages */
    json_t *needless;          /* the keys are from cmp_needless() */
};

/* The caller releases `out`. */
void cmp_translate(const struct cmp_world *world,
                   const struct cmp_request *request,
                   bool reads_secrets,
                   struct cmp_result *out);
void cmp_result_release(struct cmp_result *result);

#endif
