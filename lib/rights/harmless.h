/* Decides whether a definition keeps its tasks away from their host. A member counts as
 * harmless only if this module knows it to be so. tests/integration/roles_members.py
 * classifies every member of the schema. The functions are pure.
 *
 * If a function returns false, `out` gets the end of a sentence that begins with the
 * definition, such as "has 'fetch'. Put the files into the image." `out` may be NULL. */
#ifndef PLUG_HARMLESS_H
#define PLUG_HARMLESS_H

#include <muster/app.h>
#include <muster/buf.h>

/* For an app, a pod, or all that a run executes. */
bool plug_is_harmless(const struct mu_app *app, struct mu_buf *out);
/* For the task of a job that is like this app. NULL: the app does not exist yet, so only
 * the job's own members count. */
bool plug_is_harmless_like(const struct mu_app *task,
                           const struct mu_app *like,
                           struct mu_buf *out);
/* For the task of a run, which outlives its definition. */
bool plug_run_is_harmless(const struct mu_task_info *t);
/* Return true if the name could get around the rule for pushed images. */
bool plug_image_is_disguised(const char *name);

#endif
