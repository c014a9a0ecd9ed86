/* See guards.h. */
#include "cli/guards.h"

#include <muster/buf.h>

#include "apps/applying/guards.h"
#include "base/alloc.h"

/* The value of `allow` for this option, or NULL if the leader has no such guard. */
static const char *name_at_leader(enum cli_option o)
{
    if (!cli_option_is_guard(o)) {
        return NULL;
    }
    const char *name = cli_option_row(o)->name;
    if (strncmp(name, "allow-", strlen("allow-")) == 0) {
        name += strlen("allow-");
    }
    return plug_guard_parse(name) != 0 ? name : NULL;
}

static bool protects_data(enum cli_option guard)
{
    const char *name = name_at_leader(guard);
    if (name != NULL) {
        return (plug_guard_parse(name) & PLUG_GUARDS_OF_FORCE) == 0;
    }
    return guard == GUARD_UNKNOWN_IMAGE || guard == GUARD_PROJECT_NAME ||
           guard == GUARD_VOLUME_NAMES;
}

bool cli_skips_guard(const struct cli_arguments *args, enum cli_option guard)
{
    return cli_has(args, guard) || (cli_has(args, CLI_FORCE) && !protects_data(guard));
}

bool cli_skips_named_guard(const struct cli_arguments *args, const char *name)
{
    for (enum cli_option o = 0; o < CLI_OPTION_COUNT; o++) {
        const char *own = name_at_leader(o);
        if (own != NULL && strcmp(own, name) == 0) {
            return cli_skips_guard(args, o);
        }
    }
    return false;
}

json_t *cli_guards_encode(const struct cli_arguments *args)
{
    json_auto_t *names = json_array();
    for (enum cli_option o = 0; o < CLI_OPTION_COUNT; o++) {
        const char *name = name_at_leader(o);
        if (name != NULL && cli_skips_guard(args, o)) {
            (void)json_array_append_new(names, json_string(name));
        }
    }
    return json_array_size(names) > 0 ? json_incref(names) : NULL;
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
    mu_auto_free char *allowed = cli_guards_query(args);
    bool cancels = cli_skips_guard(args, GUARD_DEPLOYMENTS);
    return mu_xasprintf("%s%s", cancels ? CLI_CANCELS : "force=false", allowed);
}
