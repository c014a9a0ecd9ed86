/* The files that jobs ask for, until the volume's agent has confirmed them.
 *
 * Unlike those of apps, they are sent only once. `compose run` uploads newer files to the
 * directory of a job on purpose, and a later order must not take them back. */
#ifndef FLD_JOB_WISHES_H
#define FLD_JOB_WISHES_H

#include <muster/app.h>

#include "base/map.h"
#include "versions.h"

struct fld_job_wishes {
    struct mu_map by_volume;
    uint64_t last_serial;
};

void fld_job_wishes_add(struct fld_job_wishes *all,
                        const char *volume_id,
                        const struct mu_app *task,
                        int64_t version_ms);
/* Append the volume's wishes to `out`. Returns their serial number. */
uint64_t fld_job_wishes_copy(const struct fld_job_wishes *all,
                             const char *volume_id,
                             struct fld_wishes *out);
/* Remove the volume's wishes, unless one was added after `serial`. */
void fld_job_wishes_remove(struct fld_job_wishes *all,
                           const char *volume_id,
                           uint64_t serial);
void fld_job_wishes_release(struct fld_job_wishes *all);

#endif
