/* Reads disks that have their own root directory (Mesos' PATH and MOUNT disks) from the
 * JSON form of --resources. */
#ifndef MU_CODEC_DISK_JSON_H
#define MU_CODEC_DISK_JSON_H

#include <jansson.h>

#include <muster/resources.h>

/* o is a Resource of Mesos with the member disk.source. Add this disk to `out` with the
 * given role. Returns MU_E_INVALID if the source's type is neither PATH nor MOUNT, if the
 * root or the size is missing or invalid, or if o describes a persistent volume. */
MU_NODISCARD int disk_decode(const json_t *o,
                             const char *role,
                             struct mu_resources *out,
                             struct mu_error *err);

#endif
