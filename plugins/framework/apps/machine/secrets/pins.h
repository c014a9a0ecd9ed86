/* Chooses the pins of a definition: the version of each stored secret that its tasks get.
 * The key of a pin is the source without leading slashes, as a task names it. A source
 * without a pin is a file below the agents' --secrets_dir. */
#ifndef MU_APPS_MACHINE_SECRETS_PINS_H
#define MU_APPS_MACHINE_SECRETS_PINS_H

#include "machine/scheduler.h"

/* Replace the pins of `app`, which follows `old`. old is NULL for a new app. A source
 * that `old` has keeps its pin, or stays without one. A new source gets the newest value.
 * apps/secret_names.h has the wishes that change this. Returns MU_E_NOT_FOUND if `app`
 * wishes for the pins of a version that does not exist, and MU_E_CONFLICT if one of its
 * values was deleted. */
MU_NODISCARD int pins_choose(const struct scheduler *s,
                             const struct mu_app *old,
                             struct mu_app *app,
                             struct mu_error *err);
/* Return a copy of `app` that pins this version of the secret `name`. Returns NULL if the
 * app does not name the secret, or has that version already. */
struct mu_app *pins_move(const struct mu_app *app, const char *name, const char *version);
/* For dry runs: grant the wishes PLUG_PIN_NEXT of `given`. This may replace *app. */
void pins_imagine(const struct mu_app *given, struct mu_app **app);
/* Does `app` pin any version of the secret `name`? app may be NULL. */
bool pins_have_name(const struct mu_app *app, const char *name);
/* False for an old version whose secret was deleted. Its tasks cannot start. */
bool pins_are_kept(const struct scheduler *s, const struct mu_app *app);

#endif
