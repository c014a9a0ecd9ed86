/* The fetcher's connection to the cache. The task's user has no access to the cache's
 * directory. So a second process keeps the agent's rights, runs cache.c, and exchanges
 * open files with the fetcher. It reads nothing from the network and unpacks nothing.
 *
 * No failure of the cache fails a task. The fetcher then works without the cache, and
 * leaves a warning on the board. */
#ifndef FETCHER_CACHE_LINK_H
#define FETCHER_CACHE_LINK_H

#include "order.h"

struct cache_link {
    int socket; /* -1: no cache */
    pid_t pid;
};

enum cache_request {
    CACHE_FIND,       /* may wait. If it returns no file, CACHE_STORE must follow */
    CACHE_STORE,      /* with the fetched file, or without one after a failure */
    CACHE_FORGET,     /* remove the URI's entry */
    CACHE_YIELD_DISK, /* the sandbox's disk is full */
};

/* Start the process if a URI uses the cache. Call this before the fetcher starts a thread
 * or changes its user. */
void cache_link_open(struct cache_link *link, const struct order *order);
void cache_link_close(struct cache_link *link);
/* Send a request about the URI with the index `at`, and wait for the answer. `fd` may be
 * -1. Returns the entry's descriptor, which the caller closes, or -1. */
int cache_link_ask(struct cache_link *link, enum cache_request what, unsigned at, int fd);

#endif
