/* See titles.h. */
#include "cli/volumes/titles.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/fields.h"
#include "cli/output/service_name.h"

static bool hides_app(const json_t *row)
{
    const char *app = cli_text(row, "app");
    return json_is_true(json_object_get(row, "onlyVolumes")) && app[0] == '/' &&
           strrchr(app, '/') > app;
}

const char *cli_volume_name(const json_t *row)
{
    return cli_text(row, json_object_get(row, "name") != NULL ? "name" : "path");
}

char *cli_volume_scope(const json_t *row)
{
    const char *app = cli_text(row, "app");
    return mu_xstrndup(app,
                       hides_app(row) ? (size_t)(strrchr(app, '/') - app) : strlen(app));
}

char *cli_volume_title(const json_t *row)
{
    mu_auto_free char *scope = cli_volume_scope(row);
    return mu_xasprintf("%s:%s", scope + (scope[0] == '/'), cli_volume_name(row));
}

char *cli_backup_title(const struct cli_session *s, const json_t *row)
{
    const json_t *name, *names = json_object_get(row, "names");
    if (!hides_app(row) || json_array_size(names) == 0 || s->is_verbose) {
        return mu_xstrdup(cli_service_name(s, cli_text(row, "app")));
    }
    size_t i;
    mu_auto_free char *scope = cli_volume_scope(row);
    json_auto_t *titles = json_array();
    json_array_foreach (names, i, name) {
        if (json_is_string(name)) {
            (void)json_array_append_new(
                titles, json_sprintf("%s:%s", scope + 1, json_string_value(name)));
        }
    }
    return cli_joined(titles);
}
