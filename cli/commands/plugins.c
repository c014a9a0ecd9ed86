/* See plugins.h. */
#include "cli/commands/plugins.h"

#include "base/alloc.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/connection/views.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/session.h"

/* The field `plugins` is missing if the agent does not tell. */
static json_t *ask_agent(struct cli_session *s, const json_t *node)
{
    mu_auto_free char *id = cli_encode(cli_text(node, "id"));
    mu_auto_free char *path =
        mu_xasprintf("/muster/nodes/%s/agent/muster/own-plugins", id);
    bool is_there =
        !cli_is(node, "status", "away") && !cli_is(node, "status", "unreachable");
    json_auto_t *answer = is_there ? cli_peek_json(s, path) : NULL;
    return json_pack("{s:s, s:s, s:I, s:O*}", "id", cli_text(node, "id"), "hostname",
                     cli_text(node, "hostname"), "port",
                     (json_int_t)cli_integer(node, "port"), "plugins",
                     json_object_get(answer, "plugins"));
}

/* The file of the native containerizer keeps the name that agents' journals store. */
static const char *shown_plugin_name(const json_t *plugin)
{
    if (plugin == NULL) {
        return "unknown";
    }
    return cli_is(plugin, "name", "containerizer_mesos") ? "containerizer_native"
                                                         : cli_text(plugin, "name");
}

/* A host of version 0.6.0 reports none of these facts. */
static void add_facts(struct cli_table *t, const json_t *plugin)
{
    MU_AUTO_BUF(needs, 4096);
    size_t i;
    json_t *need;
    json_array_foreach (json_object_get(plugin, "needs"), i, need) {
        (void)mu_buf_printf(&needs, "%s%s", i > 0 ? "," : "",
                            json_is_string(need) ? json_string_value(need) : "?");
    }
    cli_table_add(t, CLI_PLAIN, cli_text(plugin, "abi"));
    cli_table_addf(t, CLI_PLAIN, "%s%s", cli_text(plugin, "flag"),
                   json_is_true(json_object_get(plugin, "default")) ? " (default)" : "");
    cli_table_add(t, CLI_PLAIN, mu_buf_str(&needs));
    cli_table_add(t, CLI_PLAIN, cli_text(plugin, "summary"));
}

/* Returns the number of processes whose plugins are not known. */
static size_t
add_processes(struct cli_table *t, const char *role, const json_t *processes)
{
    size_t unknown = 0;
    size_t i;
    json_t *process;
    json_array_foreach (processes, i, process) {
        const json_t *plugins = json_object_get(process, "plugins");
        unknown += plugins == NULL;
        for (size_t k = 0; k == 0 || k < json_array_size(plugins); k++) {
            const json_t *one = json_array_get(plugins, k);
            cli_table_addf(t, CLI_BOLD, "%s:%d", cli_text(process, "hostname"),
                           (int)cli_integer(process, "port"));
            cli_table_add(t, CLI_PLAIN, role);
            cli_table_add(t, CLI_PLAIN, shown_plugin_name(one));
            cli_table_add(t, CLI_PLAIN, cli_text(one, "version"));
            add_facts(t, one);
        }
    }
    return unknown;
}

int cli_plugin_list(struct cli_session *s)
{
    static const struct cli_column columns[] = {
        {.title = "HOST"},   {.title = "ROLE"},
        {.title = "PLUGIN"}, {.title = "VERSION"},
        {.title = "ABI"},    {.title = "FLAG"},
        {.title = "NEEDS"},  {.title = "PURPOSE", .can_shrink = true}};
    json_auto_t *all = NULL;
    json_auto_t *nodes = NULL;
    int status = cli_view_own(s, "/muster/plugins", &all);
    status = status != CLI_DONE ? status : cli_view_own(s, "/muster/nodes", &nodes);
    if (status != CLI_DONE) {
        return status;
    }
    json_t *list = json_object_get(nodes, "nodes"), *agents = json_array();
    (void)json_array_extend(list, json_object_get(nodes, "unreachable"));
    size_t i;
    json_t *node;
    json_array_foreach (list, i, node) {
        (void)json_array_append_new(agents, ask_agent(s, node));
    }
    (void)json_object_set_new(all, "agents", agents);
    if (s->wants_json) {
        cli_print_json(s, json_incref(all));
        return CLI_DONE;
    }
    struct cli_table t;
    cli_table_init(&t, columns, MU_COUNT_OF(columns));
    size_t unknown = add_processes(&t, "master", json_object_get(all, "masters"));
    unknown += add_processes(&t, "agent", agents);
    cli_print_table(s, &t);
    if (unknown > 0) {
        cli_hint(s, "The plugins of a process are unknown if it is away, has just "
                    "started, or lacks 'muster' in --api. Only an "
                    "administrator sees those of agents.");
    }
    return CLI_DONE;
}
