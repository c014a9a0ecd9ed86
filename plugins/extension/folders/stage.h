/* A stage is a directory on the shelf with the files of a release that is not committed
 * yet. The CLI opens it, uploads into it and seals it. The agent places it in the volume
 * when it sees one of the release's definitions. A volume has at most one stage.
 * The functions block, and save the shelf's state. */
#ifndef FLD_STAGE_H
#define FLD_STAGE_H

#include "shelf.h"

/* Replace any earlier stage. *out_capacity is the number of bytes that it may need. */
int fld_stage_open(struct fld_shelf *s, int64_t *out_capacity, struct mu_error *err);
/* Check that the upload is complete and free of conflicts. On success, the shelf takes
 * the content of `sealed`. */
int fld_stage_seal(struct fld_shelf *s, struct fld_stage *sealed, struct mu_error *err);
/* Place the stage if one of the `committed` labels belongs to its release, and finish a
 * placement that was interrupted. An error means that these labels lack their files. */
int fld_stage_settle(struct fld_shelf *s,
                     const struct fld_wishes *committed,
                     struct mu_error *err);

#endif
