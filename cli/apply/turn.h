/* The place of this `muster apply` among other releases: its turn to write, and its wait
 * for a deployment that is in the way. See cli/apply/README.md. The functions print
 * their errors, and return an exit status or CLI_START_OVER. */
#ifndef MU_CLI_APPLY_TURN_H
#define MU_CLI_APPLY_TURN_H

#include <stdbool.h>
#include <stdint.h>

#include <jansson.h>

struct cli_session;

/* The cluster has changed, so the command must make its plan again. */
enum { CLI_START_OVER = 1000 };

enum cli_turn_state {
    CLI_TURN_WANTED,
    CLI_TURN_HELD,
    CLI_TURN_ENDED,
    CLI_TURN_DENIED, /* a change would undo a newer one */
    CLI_TURN_ABSENT, /* the masters have no turns */
};

struct cli_turn {
    struct cli_session *s;
    enum cli_turn_state state;
    int64_t ticket, seen_ms; /* of the leader's clock; 0: not known yet */
    uint64_t began_ms, renewed_ms, waiting_since_ms;
    json_t *paths;
    char *changed_app; /* the reason for a denial; NULL: a later command */
    char *halted;      /* the last deployment that was seen waiting for a person */
};

/* Call this before anything slow. It prints nothing. */
void cli_turn_init(struct cli_turn *t, struct cli_session *s);
void cli_turn_release(struct cli_turn *t);
/* Name the apps and jobs, by the answers of the dry runs, and wait until no other command
 * writes to them. A denial is no error yet, here and in cli_turn_take(). */
int cli_turn_look(struct cli_turn *t, const json_t *diff, const json_t *job_diff);
int cli_turn_take(struct cli_turn *t);
/* Call this before each write. It fails after a denial. `turn` is a struct cli_turn. */
int cli_turn_confirm(void *turn);
/* Take an ended turn again. A denial is no error. */
int cli_turn_resume(struct cli_turn *t);
void cli_turn_end(struct cli_turn *t);
/* Whether that deployment waits in vain, and the dry run `diff` has a fix. */
bool cli_turn_may_replace(struct cli_turn *t, const json_t *diff, const char *deployment);
/* With --timeout, and in `muster compose`, wait until the deployment may be out of the
 * way. */
int cli_turn_await(struct cli_turn *t, const char *deployment);

#endif
