/* See arguments.h. */
#include "requests/arguments.h"

#include <errno.h>
#include <string.h>

#include "base/parse.h"
#include "requests/answers.h"

/* Return the length of the value, or MU_E_NOT_FOUND if the parameter is absent. Any other
 * negative code means that the request has been answered with 400. */
static int get(struct mst *m, struct mu_http_exchange *x, const char *name, char *out)
{
    const struct mu_http_request *req = m->host->http_request_of(x);
    int len = mu_http_query_get(req->query, name, 0, out, MST_TEXT_MAX);
    if (len == -E2BIG) {
        mst_refuse(m, x, 400, "The parameter '%s' is longer than %d bytes.", name,
                   MST_TEXT_MAX - 1);
    } else if (len < 0 && len != MU_E_NOT_FOUND) {
        mst_refuse(m, x, 400, "The parameter '%s' is not encoded correctly.", name);
    }
    return len;
}

bool mst_get_text(struct mst *m,
                  struct mu_http_exchange *x,
                  const char *name,
                  char out[MST_TEXT_MAX])
{
    int len = get(m, x, name, out);
    if (len < 0) {
        out[0] = '\0';
    }
    return len >= 0 || len == MU_E_NOT_FOUND;
}

bool mst_get_number(struct mst *m,
                    struct mu_http_exchange *x,
                    const char *name,
                    uint64_t max,
                    uint64_t *out)
{
    char text[MST_TEXT_MAX];
    uint64_t number = 0;
    int len = get(m, x, name, text);
    if (len == MU_E_NOT_FOUND) {
        return true;
    }
    if (len < 0) {
        return false;
    }
    if (strlen(text) != (size_t)len || mu_parse_u64(text, &number, NULL) < 0 ||
        number > max) {
        mst_refuse(m, x, 400,
                   "The parameter '%s' must be a whole number from 0 to %llu, not "
                   "'%.64s'.",
                   name, (unsigned long long)max, text);
        return false;
    }
    *out = number;
    return true;
}

bool mst_get_flag(struct mst *m, struct mu_http_exchange *x, const char *name, bool *out)
{
    char text[MST_TEXT_MAX];
    int len = get(m, x, name, text);
    if (len == MU_E_NOT_FOUND) {
        return true;
    }
    if (len < 0) {
        return false;
    }
    /* "?follow" without a value means true. */
    bool is_true = len == 0 || strcmp(text, "true") == 0 || strcmp(text, "1") == 0;
    if (!is_true && strcmp(text, "false") != 0 && strcmp(text, "0") != 0) {
        mst_refuse(m, x, 400, "The parameter '%s' must be true or false, not '%.64s'.",
                   name, text);
        return false;
    }
    *out = is_true;
    return true;
}

bool mst_get_page(struct mst *m,
                  struct mu_http_exchange *x,
                  uint64_t max,
                  struct mst_page *out)
{
    *out = (struct mst_page){.limit = max};
    return mst_get_number(m, x, "offset", UINT32_MAX, &out->offset) &&
           mst_get_number(m, x, "limit", max, &out->limit);
}
