/* `role` and `acceptedResourceRoles` of an app: the Mesos roles whose resources the app's
 * tasks may use. */
#ifndef MRT_CODEC_ROLES_H
#define MRT_CODEC_ROLES_H

#include <muster/app.h>

struct json_t;
struct mrt_at;

void mrt_roles_decode(const struct mrt_at *at,
                      const struct json_t *body,
                      struct mu_app *app);
/* Check `role`, and drop the accepted roles that the app cannot use. `own` is the
 * scheduler's role. If `own` is NULL (not known), the function does nothing. */
void mrt_roles_settle(const struct mrt_at *at, const char *own, struct mu_app *app);
void mrt_roles_write(struct mu_jw *w, const struct mu_app *app);

#endif
