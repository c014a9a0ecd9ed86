/* Where an agent keeps the other versions of a volume's project files. The extension
 * `folders` owns these directories, and the route for a volume's files uploads into them.
 * The functions are pure. The caller frees the results. */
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

static inline char *plug_shelf_path(const char *shelves, const char *volume)
{
    return plug_format("%s/%016" PRIx64, shelves,
                       mu_siphash(0, 0, volume, strlen(volume)));
}

/* Each upload has its own number, so a stalled client cannot write into a later one. */
static inline char *plug_stage_path(const char *shelf, int64_t number)
{
    return plug_format("%s/staged-%" PRId64, shelf, number);
}

#endif
