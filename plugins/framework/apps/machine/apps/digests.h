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
/* `def` is a version of the app, or its next one. Return the last version before another
 * image if it has the same image ID as `def` (containers/images/ids.h), or else NULL. The
 * tag has moved since that version. */
const struct mu_app *digests_earlier_version(const struct sched_app *a,
                                             const struct mu_app *def);
/* The value of PLUG_LABEL_EARLIER_IMAGE for the tasks of `def`, or NULL. */
const char *digests_earlier_id(const struct sched_app *a, const struct mu_app *def);

#endif
