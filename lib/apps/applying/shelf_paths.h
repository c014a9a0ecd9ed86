/* Where an agent keeps the snapshots of a volume's project files. The extension `folders`
 * owns these directories, and the route for a volume's files reaches two kinds of
 * subdirectories. The functions are pure. The caller frees the results. */
#ifndef PLUG_APPLYING_SHELF_PATHS_H
#define PLUG_APPLYING_SHELF_PATHS_H

#include <inttypes.h>
#include <string.h>

/* NOLINT(include): both users of this file link a copy of the hash functions */
#include "base/hash.h"
#include "kit/alloc.h"

static inline char *plug_shelves_path(const char *work_dir)
{
    return plug_format("%s/replaced-files", work_dir);
}

/* The directory of a volume is named APP#PATH#HOME. A restore gives the app another home,
 * whose volume needs the same snapshots. */
static inline char *plug_shelf_path(const char *shelves, const char *volume)
{
    const char *slash = strrchr(volume, '/'), *name = slash != NULL ? slash + 1 : volume;
    const char *home = strrchr(name, '#');
    uint64_t key = home != NULL ? mu_siphash(0, 1, name, (size_t)(home - name))
                                : mu_siphash(0, 1, volume, strlen(volume));
    return plug_format("%s/%016" PRIx64, shelves, key);
}

#endif
