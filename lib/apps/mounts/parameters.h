/* Decodes the Docker parameters that mount something: `mount`, `volume`, `tmpfs` and
 * `volumes-from`. Most callers want mounts.h instead.
 *
 * Permissions depend on the result. So a text is PLUG_MOUNT_UNKNOWN unless Docker can
 * read it in only one way. Any thread may call these functions. */
#ifndef PLUG_MOUNTS_PARAMETERS_H
#define PLUG_MOUNTS_PARAMETERS_H

#include "apps/mounts/mounts.h"

struct plug_mount_parameter {
    enum plug_mount_kind kind;
    const char *source, *target;
    bool is_writable;
    /* It names a driver other than the default, or has options beyond read-only and
     * nocopy. Such a volume can lead anywhere. */
    bool has_options;
    /* It begins as the CLI writes it: "type=volume,target=PATH", and then any source. */
    bool is_of_compose;
    /* The value from the source's first letter to its end. "": there is no source. */
    const char *from_source;
    char *copy; /* private */
};

/* Return false if the parameter mounts nothing. Otherwise, the caller releases *out,
 * which also points into `value`. */
bool plug_mount_parameter_parse(const char *key,
                                const char *value,
                                struct plug_mount_parameter *out);
void plug_mount_parameter_release(struct plug_mount_parameter *p);
#define PLUG_AUTO_MOUNT_PARAMETER                                                        \
    __attribute__((cleanup(plug_mount_parameter_release))) struct plug_mount_parameter

/* PLUG_MOUNT_HOST_PATH or PLUG_MOUNT_SYSTEM, for an absolute path. */
enum plug_mount_kind plug_kind_of_host_path(const char *path);

#endif
