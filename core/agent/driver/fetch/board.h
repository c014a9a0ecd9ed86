/* The memory that the agent shares with a fetcher.
 *
 * The agent writes the order (what to fetch, and as which user) before it starts the
 * fetcher, and does not change the order later. The fetcher writes the progress and the
 * result. The fetcher runs as the task's user, so the agent must not rely on anything
 * that it reads there: a count may be wrong, and a string may lack its NUL. */
#ifndef MU_AGENT_DRIVER_FETCH_BOARD_H
#define MU_AGENT_DRIVER_FETCH_BOARD_H

#include <stdatomic.h>
#include <sys/types.h>

#include <muster/error.h>
#include <muster/task.h>

#include "agent/driver/fetch/unpack.h"

enum { FETCH_GROUPS_MAX = 256 };

struct fetch_user {
    bool must_switch; /* false: the fetcher keeps the agent's own user */
    uid_t uid;
    gid_t gid;
    gid_t groups[FETCH_GROUPS_MAX];
    size_t group_count;
};

struct fetch_board {
    /* ---- the order ---- */
    struct fetch_user user;
    uint64_t stall_ms;
    size_t uri_count;

    /* ---- the progress ---- */
    atomic_uint at;      /* index of the current URI */
    atomic_ullong size;  /* of the current download; 0: unknown */
    atomic_ullong bytes; /* copied or downloaded so far for the current URI */
    struct unpack unpack;

    /* ---- the result ---- */
    atomic_bool is_over; /* if false after its exit, the fetcher has died */
    int status;          /* 0 or a negative code */
    struct mu_error err;

    char texts[]; /* the URIs; see fetch_board_uri() */
};

/* One side's view of the memory. A zeroed struct is empty. */
struct fetch_map {
    struct fetch_board *board;
    size_t len;
    int fd; /* only valid if board is not NULL */
};

/* The agent's side: create the memory and write the URIs into it. */
MU_NODISCARD int
fetch_board_create(struct fetch_map *m, const struct mu_uris *uris, struct mu_error *err);
/* The fetcher's side: use the memory behind a descriptor. */
MU_NODISCARD int fetch_board_attach(struct fetch_map *m, int fd);
void fetch_board_release(struct fetch_map *m);
/* The fetcher's side: read the URI that begins at texts + *at, and move *at to the next
 * URI. Begin with *at = 0. The strings in *out belong to the board. */
void fetch_board_uri(struct fetch_board *b, size_t *at, struct mu_uri *out);
/* The agent's side: copy the error text. Invalid UTF-8 and control characters become
 * '?'. */
void fetch_board_error(const struct fetch_board *b, struct mu_error *out);

#endif
