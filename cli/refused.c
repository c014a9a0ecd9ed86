/* See refused.h. */
#include "cli/refused.h"

#include <string.h>

#include "base/alloc.h"
#include "base/parse.h"
#include "cli/fields.h"

size_t
cli_take_refused(json_t *list, const char *prefix, const json_t *details, json_t *refused)
{
    size_t count = 0;
    size_t i;
    json_t *one;
    json_array_foreach (details, i, one) {
        const char *path = cli_text(one, "path");
        const char *reason =
            json_string_value(json_array_get(json_object_get(one, "errors"), 0));
        uint64_t index;
        if (strncmp(path, prefix, strlen(prefix)) != 0) {
            continue;
        }
        path += strlen(prefix);
        mu_auto_free char *number = mu_xstrndup(path, strcspn(path, ")"));
        json_t *app = mu_parse_u64(number, &index, NULL) < 0
                          ? NULL
                          : json_array_get(list, (size_t)index);
        if (app != NULL && !json_is_null(app)) {
            const char *member = strchr(path, '/');
            mu_auto_free char *text = mu_xasprintf(
                "%s%s%s", member == NULL ? "" : member + 1, member == NULL ? "" : ": ",
                reason == NULL ? "not valid" : reason);
            json_t *item =
                json_pack("{s:s, s:s}", "id", cli_text(app, "id"), "reason", text);
            json_t *version = json_object_get(app, "version");
            if (version != NULL) {
                (void)json_object_set(item, "version", version);
            }
            (void)json_array_append_new(refused, item);
            /* Keep the other indexes as they are until all errors are read. */
            (void)json_array_set_new(list, (size_t)index, json_null());
            count++;
        }
    }
    for (i = json_array_size(list); i > 0; i--) {
        if (json_is_null(json_array_get(list, i - 1))) {
            (void)json_array_remove(list, i - 1);
        }
    }
    return count;
}
