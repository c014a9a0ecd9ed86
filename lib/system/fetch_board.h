/* What the agent (plugins/extension/fetcher) and the program muster-fetcher
 * (plugins/extension/fetcher/program) agree on: two descriptors, and the memory they
 * share.
 *
 * The agent writes the order (what to fetch, and as which user) before it starts the
 * fetcher, and does not change the order later. The fetcher writes the progress and the
 * result. The fetcher runs as the task's user, so the agent must not rely on anything
 * that it reads there: a count may be wrong, and a string may lack its NUL. */
#ifndef MU_SYSTEM_FETCH_BOARD_H
#define MU_SYSTEM_FETCH_BOARD_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include <muster/error.h>

#define FETCHER_NAME "muster-fetcher"

/* The descriptors of a fetcher. Its working directory is the sandbox. */
enum {
    FETCHER_BOARD_FD = 3,   /* a struct fetch_board */
    FETCHER_LIFE_FD = 4,    /* a pipe; the fetcher ends when the agent closes it */
    FETCHER_PROGRAM_FD = 5, /* the fetcher's executable */
    FETCHER_FDS = 6,
};

enum {
    FETCH_BOARD_VERSION = 2,   /* raise it with each change of this file's structs */
    FETCHER_OTHER_VERSION = 3, /* the exit status if the board has another version */
    FETCH_GROUPS_MAX = 256,
};

/* Each URI is stored as a byte with these flags, the URI, a NUL, the output file, and a
 * NUL. FETCH_URI is always set, so that the first byte is never NUL. */
enum {
    FETCH_EXTRACT = 1,
    FETCH_EXECUTABLE = 2,
    FETCH_HAS_OUTPUT_FILE = 4,
    FETCH_CACHE = 8,
    FETCH_URI = 64,
};

struct fetch_user {
    bool must_switch; /* false: the fetcher keeps the agent's own user */
    uid_t uid;
    gid_t gid;
    gid_t groups[FETCH_GROUPS_MAX];
    size_t group_count;
};

struct fetch_board {
    /* ---- the order ---- */
    uint32_t version; /* the first member in all versions */
    struct fetch_user user;
    uint64_t stall_ms;
    uint64_t cache_bytes; /* the size of the cache; 0: no cache */
    size_t uri_count;

    /* ---- the progress ---- */
    atomic_uint at;      /* index of the current URI */
    atomic_ullong size;  /* of the current download; 0: unknown */
    atomic_ullong bytes; /* copied or downloaded so far for the current URI */
    atomic_ullong moved; /* grows with other work, such as filling the cache */
    atomic_bool
        is_waiting; /* for another task's download, which size and bytes describe */
    atomic_llong unpacker; /* process id of the program that unpacks; 0: none */

    /* ---- the result ---- */
    atomic_bool is_over; /* if false after its exit, the fetcher has died */
    int status;          /* 0 or a negative code */
    struct mu_error err;
    struct mu_error
        warning; /* the last one, for the agent's log; its code is 0 if none */
    unsigned cache_hits, cache_misses;
    uint64_t cache_used_bytes, cache_measured_us; /* by rt_clock_now_us(); 0: never */

    /* The cache's directory, a NUL, the name of the task's user, a NUL, and the URIs. */
    char texts[];
};

#endif
