/* A domain's password that a release up to 0.6.0 has stored gets `httpsOnly`
 * (services/traffic/basic_auth.h) with the app's next change. Sending the same definition
 * is no change, and a rollback must not take a site down. No I/O. */
#ifndef MU_APPS_APPLYING_OLD_PASSWORDS_H
#define MU_APPS_APPLYING_OLD_PASSWORDS_H

#include <muster/app.h>

/* In these two cases, remove the field from `app`, which is complete and replaces `old`.
 * `old` may be NULL. */
void plug_old_passwords_keep(const struct mu_app *old, struct mu_app *app);

#endif
