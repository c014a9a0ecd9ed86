/* Chooses the apps and pods that move to another cluster, and says why the others stay.
 * These functions do no I/O. */
#ifndef MU_CLI_MOVE_CHOICE_H
#define MU_CLI_MOVE_CHOICE_H

#include <stdbool.h>

#include <jansson.h>

#include "cli/collection.h"

struct cli_choice {  /* zeroed: none */
    json_t *moving;  /* {"id": "/web", "pod": false, "instances": 3} */
    json_t *staying; /* {"id": "/db", "reason": "..."} */
    /* True for --move-back. The apps move from the cluster of --url to the other cluster,
     * where they must already exist. */
    bool is_back;
};

struct cli_choice_input {
    const struct cli_collection *source, *target;
    const json_t *refused; /* objects with the ids that the target cannot run */
    bool is_back;
    bool replaces; /* the target gets the source's definitions first */
};

void cli_choice_make(const struct cli_choice_input *in, struct cli_choice *out);
void cli_choice_release(struct cli_choice *c);

#endif
