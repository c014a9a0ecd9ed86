/* Finds the files of a Compose project's folder. `folder` is an element of "folders" in
 * cli/translate/stack.h. It also says which of the files that git ignores count. */
#ifndef MU_CLI_VOLUMES_SCAN_H
#define MU_CLI_VOLUMES_SCAN_H

#include "cli/volumes/ends.h"

struct cli_scan {
    struct cli_end end;
    /* Sorted, and without the folder itself. `is_tracked` tells whether `tracked` has the
     * path. `is_open` is not reliable. */
    struct cli_entries entries;
    size_t file_count; /* without directories */
    int64_t bytes;
    json_t *ignored;  /* its keys are the paths among `entries` that git omits */
    json_t *withheld; /* a list of the ignored paths that do not count */
    /* Path -> true if git tracks it, or false for a directory above one. NULL without
     * git. */
    json_t *tracked;
    /* Path -> true if git has not checked it out, or false for a directory above one. */
    json_t *omitted;
    bool is_too_large;
    bool skips_hashes; /* "skipsHashes" of `folder`: the scan opens no file */
    const char *error; /* a sentence, or NULL */
};

/* The st_mode that a path of the checkout gets in the cluster. git stores no write
 * permissions, so they come from the umask, which is 0000 on some runners. But the mode
 * of a writable directory or an untracked file may be deliberate. */
int64_t cli_mode_to_deploy(int64_t mode, bool is_tracked, bool is_read_only);
/* Apply that to a path of `folder`. cli_scan_read() does it for all entries. */
void cli_scan_settle_mode(const struct cli_scan *scan,
                          const json_t *folder,
                          struct vf_entry *e);

/* The scans of one translation, as a list. NULL is the empty list. The later steps of the
 * command reuse them. Only the hashes outlive it, in scanning/hash_cache.h. */
struct cli_scans;
void cli_scans_destroy(struct cli_scans *scans);

/* Scan the folder, unless `earlier` has its scan. That list must outlive `out`. A missing
 * folder has no entries. The caller releases `out` in any case. */
void cli_scan_read(const struct cli_scans *earlier,
                   const json_t *folder,
                   struct cli_scan *out);
void cli_scan_release(struct cli_scan *scan);
/* Whether the path is none of the project's: it is data, or not the one file. */
bool cli_scan_skips(const json_t *folder, const char *path);
/* Whether the path is outside a sparse checkout, or in an uninitialized submodule. */
bool cli_scan_omits(const struct cli_scan *scan, const char *path);
/* Whether a file of the scan is not the release's, and so only fills a new volume. */
bool cli_scan_only_fills(const struct cli_scan *scan,
                         const json_t *folder,
                         const char *path);
/* Remove the paths that git ignores from the list, or all paths if git cannot tell. They
 * need not exist. */
void cli_scan_drop_ignored(const struct cli_scan *scan, struct cli_entries *paths);
/* For `scan` of struct cmp_world. Adds the scan to *io_scans. The result has:
 *   "top"      the folder's st_mode as "mode", and its "owner". With "onlyTop" in
 *              `folder`, that is all, and the path may be a file
 *   "entries"  the same for all paths of a small folder, with "path", "link", and
 *              "isExtra" for one that git ignores beside files that it does not
 *   "files", "bytes", "hash"  of the files and links
 *   "plainHash"  the hash without the extra ones. "skipsHashes" omits both hashes
 *   "hasTracked"  whether git tracks a file there, even if an error has ended the scan
 *   "withheld", "isTooLarge", "error"  see struct cli_scan
 * The modes are still the checkout's, with "isTracked" for cli_mode_to_deploy(). */
json_t *cli_folder_scan(struct cli_scans **io_scans, const json_t *folder);

/* Whether git gives a file or folder this mode, with the umask 022 or 002. */
static inline bool cli_mode_is_usual(int64_t mode)
{
    return (mode & 0757) == 0644 || (mode & 0757) == 0755;
}

/* Whether `mode` differs from `old` at most by a looser umask. A stricter one counts,
 * because some programs refuse a file that the group may change. */
static inline bool cli_mode_may_stay(int64_t old, int64_t mode)
{
    return cli_mode_is_usual(old) &&
           ((mode & 0777) == (old & 0777) || (mode & 0777) == ((old & 0777) | 0020));
}

#endif
