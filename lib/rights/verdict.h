/* Decides whether a walled person (walls.h) may control a definition. It may have only
 * harms (harmless.h) that are approved, or that the cluster's state makes safe.
 *
 * The verdicts return 0, 403, or 503 while the approvals are not loaded. Loop thread. */
#ifndef PLUG_RIGHTS_VERDICT_H
#define PLUG_RIGHTS_VERDICT_H

#include "rights/harmless.h"
#include "rights/viewer.h"

struct plug_case {
    const struct plug_viewer *v;
    const char *id; /* of the app, or the path of the job */
    bool is_job;
    const char *like; /* the id of a job's app, whose approvals count too; NULL: none */
    /* NULL, or gets the end of a sentence that begins with the definition, such as "has
     * 'fetch'. Put the files into the image." */
    struct mu_buf *why;
    /* NULL, or the first sentence of each reason for plug_note_refused(). */
    const char *lead;
    bool is_stored; /* so no change of the person's file can help */
};

/* For an app, a pod, or all that a run executes. */
int plug_verdict(const struct plug_case *c, const struct mu_app *app);
/* See plug_harms_find_like() and plug_harms_find_in_run(). */
int plug_verdict_like(const struct plug_case *c,
                      const struct mu_app *task,
                      const struct mu_app *like);
int plug_verdict_of_run(const struct plug_case *c, const struct mu_task_info *t);
int plug_verdict_of_harm(const struct plug_case *c, const struct plug_harm *harm);

/* An administrator may have given a definition the secrets or volumes of other groups.
 * `why` is as above, and must be empty for a result of true. */
bool plug_has_only_own(const struct plug_viewer *v,
                       const struct mu_app *app,
                       struct mu_buf *why);

/* Tell the caller of a refusal which setting (settings.h), or only which key, is refused.
 * `muster apply` prints the reason behind that line of the Compose file. */
void plug_note_refused(const struct plug_viewer *v,
                       const char *setting,
                       const char *reason);

#endif
