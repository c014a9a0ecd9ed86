/* Reads the parameters of a request. */
#ifndef MST_ARGUMENTS_H
#define MST_ARGUMENTS_H

#include "instance.h"

/* The size limit of a parameter's value. A longer value is refused. */
#define MST_TEXT_MAX 2048

/* The part of a list that the client asked for. */
struct mst_page {
    uint64_t offset, limit;
};

/* Each function returns false if the parameter is wrong. Then the request has been
 * answered with 400. */

/* Without the parameter, *out stays as it is. */
bool mst_get_number(struct mst *m,
                    struct mu_http_exchange *x,
                    const char *name,
                    uint64_t max,
                    uint64_t *out);
/* Accepts "true", "false", "1" and "0". A name without a value means true. Without the
 * parameter, *out stays as it is. */
bool mst_get_flag(struct mst *m, struct mu_http_exchange *x, const char *name, bool *out);
/* Without the parameter, out is "". */
bool mst_get_text(struct mst *m,
                  struct mu_http_exchange *x,
                  const char *name,
                  char out[MST_TEXT_MAX]);
/* Read the parameters `offset` and `limit`. The limit is at most max, which is also the
 * default. */
bool mst_get_page(struct mst *m,
                  struct mu_http_exchange *x,
                  uint64_t max,
                  struct mst_page *out);

/* Return true if the next element is on the page. *at counts the elements of the list. */
static inline bool mst_page_has(const struct mst_page *p, uint64_t *at)
{
    uint64_t n = (*at)++;
    return n >= p->offset && n - p->offset < p->limit;
}

#endif
