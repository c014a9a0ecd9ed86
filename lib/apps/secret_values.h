/* Opens a stored secret for a plugin of the leader. The caller checks the user's
 * permission, and keeps the value out of responses and logs. Loop thread. */
#ifndef PLUG_SECRET_VALUES_H
#define PLUG_SECRET_VALUES_H

#include <stdlib.h>

#include <muster/kind/api.h>
#include <muster/sealing.h>

#include "kit/alloc.h"

/* The first row has the current value. */
static inline void plug_copy_first_sealed(void *arg, const void *row)
{
    char **sealed = arg;
    if (*sealed == NULL) {
        *sealed = plug_strdup(((const struct mu_secret_row *)row)->sealed);
    }
}

/* Append the current value. Errors: MU_E_NOT_FOUND (there is no such secret),
 * MU_E_UNAVAILABLE (try again), MU_E_CONFLICT (the leader lacks the key). */
static inline int plug_secret_open(const struct mu_host *host,
                                   const struct mu_core *core,
                                   const char *name,
                                   struct mu_buf *out,
                                   struct mu_error *err)
{
    void *instance;
    const struct mu_sealing_calls *sealing =
        host->find_interface(host, MU_SEALING_INTERFACE, &instance);
    mu_auto_free char *sealed = NULL;
    int rc =
        core->query(core, MU_Q_SECRETS, name, plug_copy_first_sealed, (void *)&sealed);
    if (rc == MU_E_UNAVAILABLE) {
        return mu_fail(err, rc, "The leader has not loaded the secrets yet.");
    }
    if (sealing == NULL || sealed == NULL) {
        return mu_fail(err, MU_E_NOT_FOUND, "There is no stored secret '%.200s'.", name);
    }
    return sealing->open(instance, name, sealed, out, err) < 0 ? MU_E_CONFLICT : 0;
}

#endif
