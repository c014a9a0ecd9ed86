/* The options --expires and --preview-keep, and the requests for a preview. The functions
 * that return an exit status print their errors. */
#ifndef MU_CLI_PROJECTS_PREVIEWS_H
#define MU_CLI_PROJECTS_PREVIEWS_H

#include "cli/translate/stack.h"

struct cli_session;

/* Decide from the options and the cluster whether the project `id` is a preview. With
 * --expires, this waits until an earlier project of that name has been removed. */
int cli_preview_choose(struct cli_session *s, const char *id, struct cmp_preview *out);
/* Create or renew the expiry that --expires asks for, before anything is deployed.
 * *out_is_removing: the preview has just expired, so the deploy must start over. */
int cli_preview_renew(struct cli_session *s,
                      const struct cli_stack *stack,
                      bool *out_is_removing);
/* "2027-01-04 11:30 UTC" for the `preview` of a project, or "" for NULL. The caller frees
 * it. */
char *cli_preview_expiry(const json_t *preview);

#endif
