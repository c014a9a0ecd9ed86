/* read_begin(), read_next() and read_end() for a fake struct mu_core. They return the
 * rows of a query (a view) in parts of the requested size. Unlike the real core, they do
 * so for every type of view. */
#ifndef TEST_PART_READER_H
#define TEST_PART_READER_H

#include <stdlib.h>
#include <string.h>

#include <muster/kind/api.h>

struct mu_reader {
    const struct mu_core *core;
    uint32_t type;
    char *key;
    size_t begin, end, at; /* the rows of this part, and the current one */
    mu_row_cb cb;
    void *arg;
};

static inline struct mu_reader *
part_reader_begin(const struct mu_core *c, uint32_t type, const char *key)
{
    struct mu_reader *r = calloc(1, sizeof(*r));
    r->core = c;
    r->type = type;
    bool is_all = key == NULL || (type == MU_Q_AGENTS && key[0] == '\0');
    r->key = is_all ? NULL : strdup(key);
    return r;
}

static inline void part_reader_on_row(void *arg, const void *row)
{
    struct mu_reader *r = arg;
    if (r->at >= r->begin && r->at < r->end) {
        r->cb(r->arg, row);
    }
    r->at++;
}

static inline int
part_reader_next(struct mu_reader *r, size_t max, mu_row_cb cb, void *arg)
{
    r->begin = r->end;
    r->end += max;
    r->at = 0;
    r->cb = cb;
    r->arg = arg;
    int rc = r->core->query(r->core, r->type, r->key, part_reader_on_row, r);
    return rc < 0 ? rc : r->at > r->end;
}

static inline void part_reader_end(struct mu_reader *r)
{
    free(r->key);
    free(r);
}

#endif
