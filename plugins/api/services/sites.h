/* Puts the names of the interface "https" into the table, and answers what the gateways
 * have of them. plugins/api/traffic/haproxy/README.md has the design. Loop thread only.
 */
#ifndef SVL_SITES_H
#define SVL_SITES_H

#include <muster/problems.h>

#include "feed.h"
#include "interfaces/https.h"
#include "structs.h"

/* Changes nothing while the names are not known. svl_apps_settle() must follow. */
void svl_sites_read(struct svl_catalog *c, const struct svl_feed *f);
/* As `each` of struct plug_gateway_calls. */
void svl_sites_each_gateway(const struct svl_catalog *c,
                            const struct svl_feed *f,
                            const char *name,
                            plug_gateway_cb cb,
                            void *arg);
/* As `tls_of` of struct plug_gateway_calls. f may be NULL. */
enum plug_site_tls
svl_sites_tls_of(const struct svl_catalog *c, const struct svl_feed *f, const char *name);
/* Report the app's domains with a password that HTTPS does not protect. */
void svl_sites_tell_of_passwords(const struct svl_catalog *c,
                                 const struct svl_feed *f,
                                 const struct mu_app *app,
                                 const struct mu_problem_reader *reader);
/* As `open` of struct plug_key_keeper_calls. f may be NULL. */
int svl_sites_open(const struct svl_catalog *c,
                   const struct svl_feed *f,
                   const char *agent_id,
                   const char *name,
                   const char *version,
                   struct mu_buf *out,
                   struct mu_error *err);
/* See muster/visitors.h. */
bool svl_sites_is_pass(const struct svl_catalog *c, const char *text);

#endif
