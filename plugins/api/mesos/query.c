/* See query.h. */
#include "query.h"

#include <stdlib.h>
#include <string.h>

#include <muster/time.h>

#include "base/parse.h"
#include "kit/alloc.h"

/* Returns whether a parameter of this plugin begins at `text`. */
static bool begins_parameter(const char *text)
{
    static const char *const names[] = {
        "container_id=", "duration=", "executor_id=", "frameworkId=", "framework_id=",
        "jsonp=",        "length=",   "level=",       "limit=",       "offset=",
        "order=",        "path=",     "resources=",   "slaveId=",     "slave_id=",
        "source=",       "task_id=",  "timeout=",     "volumes="};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (text[0] == names[i][0] && strncmp(text, names[i], strlen(names[i])) == 0) {
            return true;
        }
    }
    return false;
}

int mso_query_get(const char *query, const char *name, char *out, size_t cap)
{
    char *copy = plug_format("%s", query);
    int result = MU_E_NOT_FOUND;
    /* Other semicolons stay in their values, since people send the names of files and the
     * JSON of forms without escapes. */
    for (char *at = strchr(copy, ';'); at != NULL; at = strchr(at + 1, ';')) {
        *at = begins_parameter(at + 1) ? '&' : ';';
    }
    for (char *rest = copy; rest != NULL;) {
        int len = mu_http_query_get(strsep(&rest, "&"), name, 0, out, cap);
        result = len != MU_E_NOT_FOUND ? len : result;
    }
    free(copy);
    return result;
}

const char *
mso_query_id(const struct mu_http_request *req, const char *name, char out[MU_ID_MAX])
{
    int len = mso_query_get(req->query, name, out, MU_ID_MAX);
    if (len == MU_E_NOT_FOUND) {
        return NULL;
    }
    if (len < 0) {
        out[0] = '\0';
    }
    return out;
}

int mso_query_number(const struct mu_http_request *req,
                     const char *name,
                     int64_t *out,
                     struct mu_error *err)
{
    char text[64];
    uint64_t size = 0;
    int len = mso_query_get(req->query, name, text, sizeof(text));
    if (len == MU_E_NOT_FOUND || len == 0) {
        return 0;
    }
    if (len < 0) {
        text[0] = '\0';
    }
    const char *digits = text + (text[0] == '-' || text[0] == '+');
    if (digits[0] == '\0' || digits[strspn(digits, "0123456789")] != '\0') {
        return mu_fail(err, MU_E_INVALID,
                       "Failed to parse %s: '%s' is not a whole number", name, text);
    }
    if (mu_parse_u64(digits, &size, NULL) < 0 || size > INT64_MAX) {
        size = INT64_MAX;
    }
    *out = text[0] == '-' ? -(int64_t)size : (int64_t)size;
    return 0;
}

int mso_query_check_timeout(const struct mu_http_request *req, struct mu_error *err)
{
    char text[64];
    uint64_t ms;
    int len = mso_query_get(req->query, "timeout", text, sizeof(text));
    if (len == MU_E_NOT_FOUND || len == 0) {
        return 0;
    }
    if (len < 0) {
        text[0] = '\0';
    }
    if (strspn(text, "0123456789.") == 0) {
        return mu_fail(err, MU_E_INVALID,
                       "Invalid timeout '%s': Failed to convert '' to number", text);
    }
    /* Mesos wants a unit. Muster 0.1.0 did not, and the answer comes in time anyway. */
    if (text[strspn(text, "0123456789")] == '\0') {
        return 0;
    }
    int status = mu_duration_parse(text, &ms, err);
    return status < 0 ? mu_wrap(err, status, "Invalid timeout '%s'", text) : 0;
}
