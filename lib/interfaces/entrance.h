/* What the CLI, the masters and the agents agree on for `muster compose exec`, `run` and
 * `cp`. Pure. */
#ifndef PLUG_ENTRANCE_H
#define PLUG_ENTRANCE_H

#include <stdio.h>

#include <muster/http.h>

#include "base/hash.h" /* NOLINT(include): the users of the lock link it */

struct plug_lock {
    char s[17];
};

/* Only the client that has started a run knows its random key. So attaching gives nobody
 * more than the start has, and needs no right to enter containers. */
static inline struct plug_lock plug_attach_lock(const uint64_t key[2])
{
    struct plug_lock lock;
    (void)snprintf(lock.s, sizeof(lock.s), "%016llx",
                   (unsigned long long)mu_siphash(key[0], key[1], "", 0));
    return lock;
}

/* Whether a request about a task needs the right to run programs as root: it chooses its
 * user, or copies files. This holds however its path is spelt. */
static inline bool plug_entry_needs_root(const char *query)
{
    char unused[1];
    return mu_http_query_get(query, "user", 0, unused, sizeof(unused)) !=
               MU_E_NOT_FOUND ||
           mu_http_query_get(query, "folder", 0, unused, sizeof(unused)) !=
               MU_E_NOT_FOUND;
}

#endif
