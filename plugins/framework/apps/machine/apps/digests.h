/* Chooses the digests that a new version begins with (image_digests of struct mu_app).
 * A version inherits them, or they are pending, and deployments/resolving.h finds them.
 */
#ifndef MU_APPS_MACHINE_APPS_DIGESTS_H
#define MU_APPS_MACHINE_APPS_DIGESTS_H

#include <muster/app.h>

struct sched_app;
struct scheduler;

/* Replace the digests of `app`, which is the request `given` with everything else
 * settled. A rollback gets those of its version. A definition keeps the digests of the
 * current version, or of the way back, if it has the same tasks. For a Compose service,
 * the same image name is enough. Any other definition is treated as in digests_renew().
 * The `image_choice` of `given` overrides these rules. */
void digests_choose(const struct scheduler *s,
                    const struct mu_app *given,
                    struct mu_app *app);
/* Make the digests of `app` pending, if it is of a kind that has digests. */
void digests_renew(const struct scheduler *s, struct mu_app *app);
/* The newest version that has not failed and is not pending. NULL: there is none. */
const struct mu_app *digests_last_good(const struct sched_app *a);

/* ---- images without a digest (containers/images/ids.h) ---- */

/* A deploy comes from the user's files, and its client has looked at the tag. */
enum digests_origin { DIGESTS_EDIT, DIGESTS_DEPLOY, DIGESTS_ROLLBACK };
/* Must the app's next version run the image of its ID, because the tag has moved on? That
 * begins with a rollback to another ID, and ends with the next deploy that replaces the
 * tasks. The version's record stores the result. `a` may be NULL. */
bool digests_gets_earlier_image(const struct sched_app *a,
                                const struct mu_app *next,
                                enum digests_origin origin);
/* The value of PLUG_LABEL_EARLIER_IMAGE for the tasks of `def`, or NULL. */
const char *digests_earlier_id(const struct sched_app *a, const struct mu_app *def);

#endif
