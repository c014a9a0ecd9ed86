/* See codec_body.h. */
#include "operator/codec_body.h"

#include <jansson.h>

#include <muster/text.h>

int mso_body_check(const char *text, size_t len, struct mu_error *err)
{
    struct mu_error why;
    if (mu_json_check_size(text, len, &why) < 0) {
        return mu_fail(err, MU_E_INVALID, "Failed to parse JSON: %s", why.text);
    }
    json_error_t wrong;
    json_t *value = json_loadb(text, len, JSON_DECODE_ANY, &wrong);
    if (value == NULL) {
        return mu_fail(err, MU_E_INVALID, "Failed to parse JSON: line %d, column %d: %s",
                       wrong.line, wrong.column, wrong.text);
    }
    json_decref(value);
    return 0;
}
