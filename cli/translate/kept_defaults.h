/* The guard for services that still run with a default of an earlier version.
 *
 * A file always translates to the current defaults. Where that could lose data, stop a
 * service, open a port or repeat a job, the translator calls cmp_kept_guard(). If the
 * stored service has the old default, cli/apply stops the deploy and prints the line that
 * keeps it.
 *
 * The stored list `keptDefaults` tells an old default from a line that the user has just
 * removed. For a service without a list, the stored definition alone decides. */
#ifndef MU_CLI_TRANSLATE_KEPT_DEFAULTS_H
#define MU_CLI_TRANSLATE_KEPT_DEFAULTS_H

#include "cli/translate/apps.h"

enum cmp_kept_default {
    CMP_KEPT_IMAGE_VARIABLE,
    CMP_KEPT_PLAIN_COPY,
    CMP_KEPT_OPEN_COPY,
    CMP_KEPT_MUSTER_STOP,
    CMP_KEPT_LONG_GRACE,
    CMP_KEPT_ENDLESS_RESTARTS,
    CMP_KEPT_WORKER_RESTARTS,
    CMP_KEPT_PROXIED_CLIENTS,
    CMP_KEPT_UNSHARED_NETWORK,
    CMP_KEPT_NO_RERUN,
    CMP_KEPT_INTERNAL_PORT,
    /* Any old default, whose end gives the service new tasks. */
    CMP_KEPT_ANY,
};

/* Call this only if the file leaves the setting to the default. `subject` is the
 * variable, path, network or port's name, or NULL for the whole service. */
void cmp_kept_guard(struct cmp_apps *all,
                    const struct cmp_app *a,
                    enum cmp_kept_default kept,
                    const char *subject);
/* Does this app restart after each failure, although no field asks for that? */
bool cmp_restarts_by_old_default(const json_t *app);
/* Give the finished definition an empty list. */
void cmp_kept_write(struct cmp_apps *all, struct cmp_app *a);

#endif
