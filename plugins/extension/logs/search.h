/* The search on one host, and the choice of the newest lines, which the leader repeats.
 *
 * README.md describes the order and its answer. Any thread may call these functions. */
#ifndef LOGS_SEARCH_H
#define LOGS_SEARCH_H

#include "base/vec.h"
#include "grep.h"
#include "kit/codec_routes.h"

enum { LG_ANSWER_BYTES = 32 << 20 };

struct lg_line {
    int64_t at_ms, offset;
    char *source, *json;
};

struct lg_lines {
    MU_VEC(struct lg_line) all;
    size_t limit;
    bool is_cut;
};

void lg_lines_add(struct lg_lines *l, const json_t *line);
/* Sort the lines, newest first, and free all but `keep`. With 0, that releases l. */
void lg_lines_trim(struct lg_lines *l, size_t keep);
/* Append the answer to `out`. This blocks until it is complete or *stop is set. */
void lg_search(const char *work_dir,
               const json_t *order,
               int64_t now_ms,
               const atomic_bool *stop,
               struct mu_buf *out);

#endif
