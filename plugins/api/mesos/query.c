/* See query.h. */
#include "query.h"

#include <string.h>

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
    size_t number = 0;
    int len = mu_http_query_get(req->query, name, 0, text, sizeof(text));
    if (len <= 0 || text[strspn(text, "0123456789")] != '\0') {
        return otherwise;
    }
    for (const char *p = text; *p != '\0'; p++) {
        number = number * 10 + (size_t)(*p - '0');
    }
    return number;
}
