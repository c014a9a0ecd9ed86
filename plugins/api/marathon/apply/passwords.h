/* Keeps a deploy from taking down a site that works only over plain HTTP. An entry with
 * `httpsOnly` (services/traffic/basic_auth.h) redirects its visitors to HTTPS even if
 * nothing responds there. Loop thread. */
#ifndef MRT_APPLY_PASSWORDS_H
#define MRT_APPLY_PASSWORDS_H

#include "apply/plan.h"

/* Add a fault to the batch for each such site, and a note for each new site without
 * HTTPS. The plan must be settled, because the scheduler decides which entries get the
 * field. */
void mrt_passwords_check(struct mrt_plan *p,
                         const struct mu_host *host,
                         struct mrt_notes *notes);

#endif
