/* The state of one `muster diff` or `muster apply`, and the requests that its steps
 * share. Unless noted, the functions print their errors, and return an exit status or
 * CLI_START_OVER. */
#ifndef MU_CLI_APPLY_APPLYING_H
#define MU_CLI_APPLY_APPLYING_H

#include "cli/apply/again.h"
#include "cli/apply/sources.h"
#include "cli/apply/turn.h"
#include "cli/connection/api.h"
#include "cli/volumes/folders.h"

#define CLI_STALE_HINT                                                                   \
    "No app is changed. 'muster diff' shows what the files would overwrite."

/* The leader cannot take this release in one request. Nothing is printed or changed. */
enum { CLI_NEEDS_STEPS = CLI_START_OVER + 1 };

struct cli_applying;
struct cli_status_line;

/* How a release reaches the leader: submission.h, or stepwise/sequence.h. */
struct cli_apply_method {
    /* Fill `diff`, `job_diff` and `secrets` for `request`, and change nothing. */
    int (*plan)(struct cli_applying *a);
    /* Make the change, and fill `result`. This also runs if the plan has no change. */
    int (*send)(struct cli_applying *a);
    /* Finish what follows the deployments, or their absence. Returns the final status. */
    int (*conclude)(struct cli_applying *a, int status, bool has_deployments);
};

/* What the stepwise method has stored so far. It outlasts CLI_START_OVER. */
struct cli_steps_taken {
    bool has_sent_secrets, has_sent_jobs;
    json_t *owed; /* see struct cli_dry_runs */
};

struct cli_applying {
    struct cli_session *s;
    const struct cli_apply_method *method;
    bool is_diff;
    struct cli_sources sources;
    struct cli_turn turn;
    unsigned stale_count;
    bool has_sent_files;
    bool closes_project; /* see closing.h */
    json_t *accepted;    /* what cli_origins_confirm_additions() has named, or NULL */
    json_t *snapshots;   /* for cli_snapshots_confirm(), or NULL */
    struct cli_folder_check files; /* of the last plan; owns its JSON */
    struct cli_steps_taken steps;

    /* The plan: see planning.h. */
    json_t *request;         /* the body for /muster/apply */
    json_t *treated;         /* the sources' next `restarting`; NULL after the dry runs */
    bool has_withheld;       /* see cli_corrected_withhold() */
    json_t *diff, *job_diff; /* the dry runs of apps and jobs; job_diff may be NULL */
    json_t *secrets;         /* the names of the Compose files' secrets that change */
    json_t *origins;         /* those that the leader has recorded; NULL: it has none */
    char *token, *job_token; /* the two parts of --expect=APPS.JOBS, or NULL */

    json_t *result; /* as `diff`, after the change; NULL: no change was sent */
    char *release;  /* the id of the leader's record; NULL: none */

    /* The request that is being sent. */
    const char *path, *body;
    struct cli_status_line *line;
    bool has_contact, has_faults;
    struct cli_reply reply;
};

/* The route with the command's options. The caller frees it. `token` may be NULL. */
char *cli_applying_target(const struct cli_applying *a,
                          const char *route,
                          bool is_dry,
                          const char *token);
/* Returns CLI_DONE for every response, which a->reply then has. */
int cli_applying_post(struct cli_applying *a,
                      const char *path,
                      const json_t *request,
                      bool is_dry);
/* Act on the refusal in a->reply. */
int cli_applying_explain(struct cli_applying *a);
/* Both of these for a->request and /muster/apply. */
int cli_applying_ask_apps(struct cli_applying *a, bool is_dry, const char *token);
/* The next turn tells a mere scaling from a change that must not be overwritten. */
bool cli_applying_may_start_over(struct cli_applying *a);
bool cli_lacks_route(const struct cli_reply *r);

bool cli_plan_changes(const json_t *diff);
bool cli_applying_changes(const struct cli_applying *a);
bool cli_applying_has_job_action(const struct cli_applying *a, const char *action);
/* `compose run` has found all that its service needs. */
bool cli_applying_only_prepares_run(const struct cli_applying *a);
struct cli_dry_runs cli_applying_dry_runs(const struct cli_applying *a);

#endif
