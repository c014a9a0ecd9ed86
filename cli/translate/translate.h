/* Translates a Compose project into a group of apps. It reads files only through the
 * struct cmp_world, and the same input and form always give the same result. */
#ifndef MU_CLI_TRANSLATE_TRANSLATE_H
#define MU_CLI_TRANSLATE_TRANSLATE_H

#include "cli/translate/reading/project.h"
#include "cli/translate/stack.h"

struct cmp_result {
    struct cli_stack stack;    /* its `group` is NULL if there are errors */
    json_t *notes;             /* sentences that name the choices */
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
