/* See query.h. */
#include "query.h"

#include "base/parse.h"

const char *
mso_query_id(const struct mu_http_request *req, const char *name, char out[MU_ID_MAX])
{
    int len = mu_http_query_get(req->query, name, 0, out, MU_ID_MAX);
    if (len == MU_E_NOT_FOUND) {
        return NULL;
    }
    if (len < 0) {
        out[0] = '\0';
    }
    return out;
}

size_t
mso_query_size(const struct mu_http_request *req, const char *name, size_t otherwise)
{
    char text[19]; /* 18 digits always fit into 64 bits */
    uint64_t number = 0;
    int len = mu_http_query_get(req->query, name, 0, text, sizeof(text));
    return len > 0 && mu_parse_u64(text, &number, NULL) == 0 ? (size_t)number : otherwise;
}
