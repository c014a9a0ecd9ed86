/* The directory of the cache, which the fetchers of one agent share. Only the agent's
 * user has access. A KEY stands for a user and a URI:
 *
 *   KEY       an entry. It is complete, and never changes. Its mtime is its last use.
 *   KEY.lock  locked by the fetcher that gets the file. It holds that fetcher's progress.
 *   KEY.part  the entry while it is written, locked too. It has its final size at once.
 *
 * A lock on the directory guards the creation of these files, and the removal of entries.
 * The kernel releases the locks of a killed process. A waiting fetcher then takes over,
 * or the next one that needs room removes what is left. Nothing is synced, because the
 * agent empties the directory when it starts.
 *
 * A signal must interrupt the calling process every CACHE_TICK_MS. Failures become
 * warnings on the board. `at` is the index of a URI in the order. */
#ifndef FETCHER_CACHE_H
#define FETCHER_CACHE_H

#include "order.h"

enum { CACHE_TICK_MS = 100, CACHE_NAME_SIZE = 64 };

struct cache {
    const struct order *order;
    int dir;
    int fetcher; /* a socket that the fetcher closes when it ends */
    int lock;    /* KEY.lock while this fetcher gets the file for all; otherwise -1 */
    char key[CACHE_NAME_SIZE - sizeof(".lock")];
};

MU_NODISCARD int cache_open(struct cache *c, const struct order *order, int fetcher);
/* Return a descriptor for reading the entry, or -1. Waits while another fetcher gets the
 * file and makes progress. After -1, other fetchers may wait for cache_store(). */
int cache_find(struct cache *c, unsigned at);
/* Tell the waiting fetchers how far this one is. */
void cache_tick(struct cache *c);
/* Copy the file that cache_find() has missed into the cache. fd is -1 after a failure. */
void cache_store(struct cache *c, int fd);
void cache_forget(struct cache *c, unsigned at);
/* Remove all entries if they are on this disk. */
void cache_yield_disk(struct cache *c, dev_t disk);

#endif
