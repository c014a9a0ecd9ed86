/* Gives the entries of a scan their hashes, from the cache or by reading the files on
 * several threads.
 *
 * vf_run() computes every hash, so that the CLI and the agents agree. */
#ifndef MU_CLI_VOLUMES_SCANNING_HASHING_H
#define MU_CLI_VOLUMES_SCANNING_HASHING_H

#include "cli/volumes/scan.h"
#include "cli/volumes/scanning/hash_cache.h"

/* Complete the links and, without `skips_hashes`, the files. `stamps` has an item for
 * each entry, and all were taken before this call. `top` is the open folder. `cache_path`
 * may be NULL. A failure sets scan->error. */
void cli_hashing_run(struct cli_scan *scan,
                     const struct cli_stamp *stamps,
                     int top,
                     const char *cache_path);

#endif
