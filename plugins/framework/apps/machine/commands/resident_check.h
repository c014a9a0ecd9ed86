/* Checks a new definition of an app that has persistent volumes. The check changes no
 * state. */
#ifndef MU_APPS_MACHINE_COMMANDS_RESIDENT_CHECK_H
#define MU_APPS_MACHINE_COMMANDS_RESIDENT_CHECK_H

#include <muster/app.h>

struct scheduler;

/* `old` is the definition that `app` replaces, or NULL for a new app. Always returns 0 if
 * neither definition has persistent volumes. On an error, *out_path is the JSON path of
 * the invalid member. */
int resident_check(const struct scheduler *s,
                   const struct mu_app *old,
                   const struct mu_app *app,
                   const char **out_path,
                   struct mu_error *err);

#endif
