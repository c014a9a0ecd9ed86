/* Gives a volume the version that its services ask for. Deploys, rollbacks, restores and
 * moves all end here. The function blocks. */
#ifndef FLD_FOLLOW_H
#define FLD_FOLLOW_H

#include "shelf.h"

enum fld_outcome {
    FLD_MATCHES,
    FLD_LACKS,    /* the wanted version is no longer kept */
    FLD_OUTDATED, /* the same, and a restore has brought another version */
    FLD_UNKNOWN,  /* the volume has got its files in another way, or has none */
};

/* First put `upload` on the shelf, unless it is NULL. Returns an enum fld_outcome, or an
 * error. -ESTALE: the service has changed a file of a new release. */
int fld_follow(struct fld_shelf *s, struct fld_version *upload, struct mu_error *err);

#endif
