/* One run of grep on an open file, with low priority and limited memory.
 *
 * Any thread may call the function, which blocks. */
#ifndef LOGS_GREP_H
#define LOGS_GREP_H

#include <stdatomic.h>

#include <muster/error.h>

enum {
    LG_LINES_MAX = 1000,
    LG_LINE_BYTES = 2000,
    LG_SEARCH_S = 30,
    LG_RING = LG_LINES_MAX + 2
};

struct lg_hit {
    size_t len;
    bool follows_gap;
    char text[LG_LINE_BYTES + 32]; /* "OFFSET:match" or "OFFSET-context" */
};

/* Line i is in ring[i % LG_RING]. The last LG_LINES_MAX + 1 lines are valid. */
struct lg_hits {
    size_t count;
    struct lg_hit ring[LG_RING];
};

/* Search from the position of fd, until *stop is set. `out` is valid after errors too.
 * MU_E_INVALID: grep has given a reason. */
int lg_grep(int fd,
            const char *pattern,
            int context,
            const atomic_bool *stop,
            struct lg_hits *out,
            struct mu_error *err);

#endif
