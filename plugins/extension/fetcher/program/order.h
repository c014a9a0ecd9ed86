/* What the agent has ordered. main.c copies it from the shared memory before the fetcher
 * becomes the task's user. So the cache's process, which keeps the agent's rights, relies
 * on nothing that this user could have written. */
#ifndef FETCHER_ORDER_H
#define FETCHER_ORDER_H

#include <muster/task.h>

#include "system/fetch_board.h"

struct order {
    struct fetch_board *board; /* for the progress and the result */
    struct mu_uris uris;
    char *user; /* "": the task names none */
    uid_t uid;  /* with which the files are fetched */
    char *cache_dir;
    uint64_t cache_bytes, stall_ms;
};

#endif
