/* The command `muster apply`, which `muster compose up` uses too. The functions return
 * the exit status. */
#ifndef MU_CLI_APPLY_APPLY_H
#define MU_CLI_APPLY_APPLY_H

#include <stdbool.h>

#include <jansson.h>

struct cli_session;

int cli_apply(struct cli_session *s);

/* What an apply has worked with. The caller releases all members, which may be NULL. */
struct cli_applied {
    json_t *one_off, *awaited_jobs, *run_secrets; /* of struct cli_stack */
    bool has_changed;
    json_t *diff, *job_diff;
    json_t *deployment; /* the id of its own one */
    char *release;      /* the id of its record; NULL: none */
};
int cli_apply_and_tell(struct cli_session *s, struct cli_applied *out);
void cli_applied_release(struct cli_applied *applied);

#endif
