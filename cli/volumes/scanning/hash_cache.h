/* Remembers the hashes of a local directory's files between commands, as git's index
 * does.
 *
 * Each directory has one file in ~/.cache/muster/hashes, or below $XDG_CACHE_HOME. A
 * cache that is missing, damaged, another user's or not writable only costs time, so no
 * function fails. hashing.c decides which hashes are safe to remember. */
#ifndef MU_CLI_VOLUMES_SCANNING_HASH_CACHE_H
#define MU_CLI_VOLUMES_SCANNING_HASH_CACHE_H

#include <sys/stat.h>

#include "containers/volume_files.h"

/* One version of a file, as far as stat() can tell. */
struct cli_stamp {
    uint64_t key; /* of the path, device, inode, size, mtime and ctime; never 0 */
    uint64_t device;
    int64_t changed_ns; /* the ctime, which no program can set */
};
struct cli_stamp cli_stamp_of(const char *path, const struct stat *st);

struct cli_hash_slot;
struct cli_hash_cache {
    struct cli_hash_slot *slots;
    size_t slot_count;
};

/* The path of the cache with this name, which the caller frees. Returns NULL if the user
 * has no cache directory, or if it is in `folder` or `project`, and so could be deployed.
 */
char *cli_hash_cache_path(const char *name, const char *folder, const char *project);
/* An empty cache, for at most `count` files. */
void cli_hash_cache_init(struct cli_hash_cache *c, size_t count);
/* In place of cli_hash_cache_init(). `path` may be NULL. Such a cache is only for
 * reading.
 */
void cli_hash_cache_load(struct cli_hash_cache *c, const char *path);
/* Set `hash` and `is_text` of the entry, or return false. */
bool cli_hash_cache_get(const struct cli_hash_cache *c, uint64_t key, struct vf_entry *e);
void cli_hash_cache_put(struct cli_hash_cache *c, uint64_t key, const struct vf_entry *e);
/* Replace the file, and delete the caches that no command has written for a month. */
void cli_hash_cache_save(const struct cli_hash_cache *c, const char *path);
void cli_hash_cache_release(struct cli_hash_cache *c);

#endif
