/* See guards.h. */
#include "cli/guards.h"

#include <muster/buf.h>

#include "apps/applying/guards.h"
#include "base/alloc.h"

bool cli_skips_guard(const struct cli_arguments *args, enum cli_option guard)
{
    return cli_has(args, guard) || cli_has(args, CLI_FORCE);
}

/* The value of `allow` for this option, or NULL if the user has not given such a flag. */
static const char *given_guard(const struct cli_arguments *args, enum cli_option o)
{
    if (!cli_option_is_guard(o) || !cli_has(args, o)) {
        return NULL;
    }
    const char *name = cli_option_row(o)->name;
    if (strncmp(name, "allow-", strlen("allow-")) == 0) {
        name += strlen("allow-");
    }
    return plug_guard_parse(name) != 0 ? name : NULL;
}

bool cli_skips_named_guard(const struct cli_arguments *args, const char *name)
{
    for (enum cli_option o = 0; o < CLI_OPTION_COUNT; o++) {
        const char *given = given_guard(args, o);
        if (given != NULL && strcmp(given, name) == 0) {
            return true;
        }
    }
    return cli_has(args, CLI_FORCE);
}

json_t *cli_guards_encode(const struct cli_arguments *args)
{
    json_auto_t *names = json_array();
    for (enum cli_option o = 0; o < CLI_OPTION_COUNT; o++) {
        const char *name = given_guard(args, o);
        if (name != NULL) {
            (void)json_array_append_new(names, json_string(name));
        }
    }
    /* `force` includes all that `allow` can name. */
    bool is_needed = json_array_size(names) > 0 && !cli_has(args, CLI_FORCE);
    return is_needed ? json_incref(names) : NULL;
}

char *cli_guards_query(const struct cli_arguments *args)
{
    size_t i;
    const json_t *name;
    json_auto_t *names = cli_guards_encode(args);
    MU_AUTO_BUF(query, 1024);
    json_array_foreach (names, i, name) {
        (void)mu_buf_printf(&query, "&allow=%s", json_string_value(name));
    }
    return mu_xstrdup(mu_buf_str(&query));
}

char *cli_guards_marathon_query(const struct cli_arguments *args)
{
    if (cli_has(args, CLI_FORCE)) {
        return mu_xstrdup("force=true");
    }
    mu_auto_free char *allowed = cli_guards_query(args);
    bool cancels = cli_has(args, GUARD_DEPLOYMENTS);
    return mu_xasprintf("%s%s", cancels ? "force=true&keepGuards=true" : "force=false",
                        allowed);
}
