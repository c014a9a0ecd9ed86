/* A *part* is a subfolder or a single file of a volume, as the source of a mount.
 *
 * The agent resolves its links, but a task can plant a new one before the mount. So the
 * agent writes the host path as VOLUME///BELOW, and a containerizer follows no link below
 * the volume. To all other readers, that is an ordinary path. Pure. */
#ifndef PLUG_VOLUME_PARTS_H
#define PLUG_VOLUME_PARTS_H

#include <string.h>

#define PLUG_PART_MARK "///"

/* Return where the volume's own path ends, or NULL if this is no part. */
static inline const char *plug_part_of(const char *host_path)
{
    const char *at = host_path != NULL && host_path[0] == '/'
                         ? strstr(host_path + 1, PLUG_PART_MARK)
                         : NULL;
    return at != NULL && at[strspn(at, "/")] != '\0' ? at : NULL;
}

/* Shorten each run of slashes that looks like the mark to one. `path` may be NULL. */
static inline void plug_part_unmark(char *path)
{
    for (char *at = path; at != NULL && (at = strstr(at, PLUG_PART_MARK)) != NULL;) {
        const char *rest = at + strspn(at, "/");
        memmove(at + 1, rest, strlen(rest) + 1);
    }
}

#endif
