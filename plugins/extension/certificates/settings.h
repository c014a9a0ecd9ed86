/* Which settings are allowed, and what they mean for each name. No I/O.
 *
 * The settings are JSON: `authority` {email, directory, trust} while HTTPS is enabled,
 * `thumbprint`, `console`, `zones` {zone: provider}, and `sealed` with "_account", "_eab"
 * and the variables of each zone. */
#ifndef CERTIFICATES_SETTINGS_H
#define CERTIFICATES_SETTINGS_H

#include <muster/error.h>

#include "book.h"

#define CRT_DIRECTORY "https://acme-v02.api.letsencrypt.org/directory"
#define CRT_STAGING "https://acme-staging-v02.api.letsencrypt.org/directory"

/* Check the body of `https enable`. Returns a sentence, or NULL. */
const char *crt_authority_fault(json_t *body);
/* Check the lines NAME=VALUE, and return them as an object, or NULL. `allowed` has
 * further providers and variables, with commas between them. */
json_t *crt_variables_parse(const char *provider,
                            const char *lines,
                            const char *allowed,
                            struct mu_error *err);
/* `wanted` has a member for each name that is in use. */
void crt_settings_apply(const json_t *settings, json_t *wanted, struct crt_book *b);

#endif
