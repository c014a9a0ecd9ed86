/* Checks the rules claim_hosts and claim_ports of --acls, and the right to names
 * (name_rights.h). A person needs them only for the claims (services/traffic/labels.h)
 * that a definition adds to the stored one. So an app keeps the addresses that an
 * administrator has given it. */
#ifndef MRT_CLAIM_RIGHTS_H
#define MRT_CLAIM_RIGHTS_H

#include <muster/buf.h>

#include "rights/viewer.h"

/* Return 0, or 403 with the reason in `out`. */
int mrt_claims_refusal(const struct plug_viewer *v,
                       const struct mu_app *const *apps,
                       size_t count,
                       struct mu_buf *out);
/* The same for the definitions that come back when this deployment is undone. */
int mrt_undo_claims_refusal(const struct plug_viewer *v,
                            const char *deployment_id,
                            struct mu_buf *out);

#endif
