/* See stored.h. */
#include "cli/compose/stored.h"

#include "apps/project_secrets.h"
#include "base/alloc.h"
#include "cli/commands/secrets.h"
#include "cli/compose/aliases.h"
#include "cli/compose/import.h"
#include "cli/compose/selection.h"
#include "cli/compose/variables.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/amounts.h"
#include "cli/projects/requests.h"
#include "containers/images/codec_credentials.h"
#include "system/clock.h"

/* ---- variables ---- */

/* The caller owns *out_states in any case. */
static int check_can_deploy(struct verb *v, json_t **out_states)
{
    json_auto_t *project = NULL;
    int status = verb_read_project(v, false, &project);
    status =
        status != CLI_DONE ? status : cli_project_variables(v->s, v->group, out_states);
    if (status == CLI_DONE && *out_states == NULL) {
        cli_error(v->s, "The leader cannot deploy variables, because it is older than "
                        "0.7.0 or lacks the key for secrets. Use 'muster compose up'.");
        return CLI_FAILED;
    }
    return status;
}

static int order_deploy(struct verb *v, const char *const *names, size_t count)
{
    json_t *list = count > 0 ? json_array() : NULL;
    for (size_t i = 0; i < count; i++) {
        (void)json_array_append_new(list, json_string(names[i]));
    }
    json_auto_t *order =
        json_pack("{s:s, s:o*}", "action", "variables", "variables", list);
    /* The progress goes where that of `up` does. */
    if (!v->s->wants_json) {
        v->s->out = v->s->err;
    }
    return cli_project_order(v->s, v->group, order);
}

static int deploy_variables(struct verb *v, const char *const *names, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (!verb_check_variable_name(v, names[i])) {
            return CLI_USAGE;
        }
    }
    json_auto_t *states = NULL;
    int status = check_can_deploy(v, &states);
    return status != CLI_DONE ? status : order_deploy(v, names, count);
}

/* The leader plans only with stored values. */
static int say_unstored_deploy(struct verb *v, const json_t *row, const json_t *state)
{
    if (!json_is_true(json_object_get(state, "deployable"))) {
        cli_error(v->s, "No deployed service would get the value. %s",
                  json_object_get(state, "why") != NULL
                      ? cli_text(state, "why")
                      : "Refer to it in the Compose file, and run 'muster compose up'.");
        return CLI_FAILED;
    }
    mu_auto_free char *users = cli_secret_users(v->s, row);
    cli_say(v->s, "It is used by %s.", users);
    if (json_object_get(state, "why") != NULL) {
        cli_hint(v->s, "Warning: %s", cli_text(state, "why"));
    }
    cli_say(v->s, "This was a dry run, so nothing has changed.");
    return CLI_DONE;
}

static int set_variable(struct verb *v, const char *name, const char *path)
{
    MU_AUTO_BUF(value, (size_t)CLI_SECRET_MAX_KIB * 1024);
    if (!verb_check_variable_name(v, name)) {
        return CLI_USAGE;
    }
    bool deploys = verb_has(v, VERB_DEPLOY);
    json_auto_t *states = NULL;
    int status = deploys ? check_can_deploy(v, &states) : CLI_DONE;
    status = status != CLI_DONE ? status : cli_secret_read(v->s, name, path, &value);
    if (status != CLI_DONE) {
        return status;
    }
    if (!verb_check_variable_value(v, name, mu_buf_str(&value), value.len)) {
        return CLI_FAILED;
    }
    struct cmp_node *values = cmp_new(&v->texts, CLI_NODE_MAP, NULL);
    cmp_put_text(&v->texts, values, name, mu_buf_str(&value));
    json_auto_t *secrets = NULL;
    status = verb_stored_list(v, &secrets);
    status = status != CLI_DONE ? status : verb_store_variables(v, secrets, values);
    if (status != CLI_DONE) {
        return status;
    }
    if (!verb_has(v, CLI_DRY_RUN)) {
        status = verb_import_adopt(v, secrets, name);
        return status == CLI_DONE && deploys ? order_deploy(v, &name, 1) : status;
    }
    const json_t *row = verb_stored_row(v, secrets, PLUG_STORED_VARIABLES, name);
    return deploys ? say_unstored_deploy(v, row, cli_find(states, "name", name))
                   : CLI_DONE;
}

static int confirm_removal(struct verb *v,
                           const json_t *secrets,
                           const char *const *names,
                           size_t count)
{
    bool is_used = false;
    for (size_t i = 0; i < count; i++) {
        const json_t *row = verb_stored_row(v, secrets, PLUG_STORED_VARIABLES, names[i]);
        mu_auto_free char *users = cli_secret_users(v->s, row);
        if (users[0] != '\0') {
            cli_hint(v->s,
                     "Warning: %s is used by %s. The next deploy needs a value for it, "
                     "and no command prints the stored one.",
                     names[i], users);
            is_used = true;
        }
    }
    if (is_used && !verb_has(v, CLI_YES) && !verb_has(v, CLI_DRY_RUN) &&
        !cli_confirm(v->s, "Remove anyway?")) {
        cli_error(v->s, "Nothing is removed.");
        return CLI_FAILED;
    }
    return CLI_DONE;
}

static int remove_variables(struct verb *v, const char *const *names, size_t count)
{
    json_auto_t *secrets = NULL;
    int status = verb_stored_list(v, &secrets);
    for (size_t i = 0; i < count && status == CLI_DONE; i++) {
        if (!verb_check_variable_name(v, names[i])) {
            return CLI_USAGE;
        }
        if (verb_stored_row(v, secrets, PLUG_STORED_VARIABLES, names[i]) == NULL &&
            !verb_import_has_name(v, secrets, names[i])) {
            cli_error(v->s, "The project %s has no stored variable %s.", v->group + 1,
                      names[i]);
            return CLI_NOT_FOUND;
        }
    }
    status = status != CLI_DONE ? status : confirm_removal(v, secrets, names, count);
    if (status == CLI_DONE && verb_has(v, CLI_DRY_RUN)) {
        for (size_t i = 0; i < count; i++) {
            cli_say(v->s, "%s: would be removed", names[i]);
        }
        return CLI_DONE;
    }
    for (size_t i = 0; i < count && status == CLI_DONE; i++) {
        const json_t *row = verb_stored_row(v, secrets, PLUG_STORED_VARIABLES, names[i]);
        status = row != NULL ? verb_stored_delete(v, row) : CLI_DONE;
        if (status == CLI_DONE) {
            cli_say(v->s, "%s: removed", names[i]);
        }
    }
    return status != CLI_DONE ? status : verb_import_forget(v, secrets, names, count);
}

/* `states` is the result of cli_project_variables(). */
static const char *state_of_variable(const json_t *states, const char *name)
{
    const json_t *row = cli_find(states, "name", name);
    if (row != NULL) {
        return cli_text(row, "state");
    }
    return states != NULL ? "unused" : "unknown";
}

static void advise_on_states(struct verb *v, const json_t *states)
{
    size_t i;
    const json_t *row;
    json_array_foreach (states, i, row) {
        if (json_object_get(row, "why") != NULL) {
            cli_hint(v->s, "%s", cli_text(row, "why"));
        }
    }
    if (cli_find(states, "state", "pending") != NULL) {
        cli_hint(v->s,
                 "'muster compose -p %s variables deploy' deploys the stored values.",
                 v->group + 1);
    }
}

static void print_variables(struct verb *v,
                            const json_t *secrets,
                            const json_t *rows,
                            const json_t *states)
{
    static const struct cli_column columns[] = {{"NAME", false, false},
                                                {"AGE", true, false},
                                                {"STATE", false, false},
                                                {"IMPORTED FROM", false, false},
                                                {"USED BY", false, true}};
    size_t i;
    const json_t *row;
    struct cli_table table;
    cli_table_init(&table, columns, MU_COUNT_OF(columns));
    json_array_foreach (rows, i, row) {
        char age[CLI_AMOUNT_TEXT];
        const char *name = plug_project_secret_parse(cli_text(row, "name")).key;
        json_auto_t *paths = verb_import_paths(v, secrets, name);
        mu_auto_free char *files = cli_joined(paths);
        mu_auto_free char *users = cli_secret_users(v->s, row);
        cli_table_add(&table, CLI_PLAIN, name);
        cli_table_add(&table, CLI_PLAIN,
                      cli_format_age(cli_text(row, "set"), rt_clock_wall_ms(), age));
        const char *state = state_of_variable(states, name);
        if (strcmp(state, "pending") == 0 || strcmp(state, "needs_up") == 0) {
            cli_table_add(&table, CLI_YELLOW, "not deployed");
        } else {
            cli_table_add(&table, CLI_PLAIN, state);
        }
        cli_table_add(&table, CLI_PLAIN, files);
        cli_table_add(&table, CLI_PLAIN, users);
    }
    cli_print_table(v->s, &table);
    advise_on_states(v, states);
}

static int list_variables(struct verb *v)
{
    json_auto_t *secrets = NULL, *states = NULL;
    int status = verb_stored_list(v, &secrets);
    status = status != CLI_DONE ? status : cli_project_variables(v->s, v->group, &states);
    if (status != CLI_DONE) {
        return status;
    }
    json_auto_t *rows = verb_stored_rows(v, secrets, PLUG_STORED_VARIABLES);
    if (v->s->wants_json) {
        size_t i;
        const json_t *row;
        json_t *list = json_array();
        json_array_foreach (rows, i, row) {
            const char *name = plug_project_secret_parse(cli_text(row, "name")).key;
            (void)json_array_append_new(
                list, json_pack("{sssssssoso}", "name", name, "set", cli_text(row, "set"),
                                "state", state_of_variable(states, name), "users",
                                cli_secret_user_ids(row), "imported_from",
                                verb_import_paths(v, secrets, name)));
        }
        cli_print_json(v->s, json_pack("{so}", "variables", list));
    } else if (json_array_size(rows) == 0) {
        cli_say(v->s, "The project %s has no stored variables.", v->group + 1);
    } else {
        print_variables(v, secrets, rows, states);
    }
    return CLI_DONE;
}

static int run_variables_command(struct verb *v)
{
    const char *const *words = v->s->args.words.v;
    size_t count = v->s->args.words.count;
    bool sets = count > 0 && strcmp(words[0], "set") == 0;
    if (verb_has(v, VERB_DEPLOY) && !sets) {
        cli_error(v->s, "Only 'set' has the option '--deploy'. Use 'variables deploy'.");
        return CLI_USAGE;
    }
    if (count == 0 || (count == 1 && strcmp(words[0], "ls") == 0)) {
        return list_variables(v);
    }
    if (strcmp(words[0], "deploy") == 0) {
        return deploy_variables(v, words + 1, count - 1);
    }
    if (v->s->wants_json) {
        cli_error(v->s, "Only 'ls' and 'deploy' have the option '--json'.");
        return CLI_USAGE;
    }
    if (sets && (count == 2 || count == 3)) {
        return set_variable(v, words[1], count == 3 ? words[2] : "-");
    }
    if (strcmp(words[0], "import") == 0 && count >= 2) {
        return verb_import(v, words[1], words + 2, count - 2);
    }
    if (strcmp(words[0], "rm") == 0 && count >= 2) {
        return remove_variables(v, words + 1, count - 1);
    }
    cli_error(v->s, "Give 'ls', 'set NAME [FILE]', 'deploy [NAME...]', 'import FILE "
                    "[NAME...]' or 'rm NAME...'.");
    return CLI_USAGE;
}

/* A new object like `service_ids` of the session, from the deployed project. */
static json_t *read_deployed_ids(struct verb *v)
{
    size_t i;
    const json_t *row;
    json_t *ids = json_object();
    mu_auto_free char *encoded = cli_encode_app(v->group);
    mu_auto_free char *path = mu_xasprintf("/muster/projects%s", encoded);
    json_auto_t *project = cli_peek_json(v->s, path);
    json_array_foreach (json_object_get(project, "apps"), i, row) {
        if (json_object_get(row, "service") != NULL) {
            (void)json_object_set(ids, cli_text(row, "service"),
                                  json_object_get(row, "id"));
        }
    }
    json_array_foreach (json_object_get(project, "jobs"), i, row) {
        mu_auto_free char *job_path = verb_job_path(row);
        if (json_object_get(row, "service") != NULL) {
            (void)json_object_set_new(ids, cli_text(row, "service"),
                                      json_string(job_path));
        }
    }
    return ids;
}

int verb_variables(struct verb *v)
{
    /* Without a file, only the cluster knows that "admin-ui" is written "admin_ui". */
    json_t *of_file = v->s->service_ids;
    json_auto_t *deployed = of_file == NULL ? read_deployed_ids(v) : NULL;
    v->s->service_ids = of_file != NULL ? of_file : deployed;
    int status = run_variables_command(v);
    v->s->service_ids = of_file;
    return status;
}

/* ---- registry credentials ---- */

/* The secret is emptied, because taking it out of the definitions would restart them. */
int verb_logout(struct verb *v)
{
    const char *registry = v->s->args.words.v[0];
    mu_auto_free char *image = mu_xasprintf("%s/image", registry);
    mu_auto_free char *name = plug_registry_secret(v->group, image);
    json_auto_t *secrets = NULL;
    int status = verb_stored_list(v, &secrets);
    bool has_changed = false;
    if (status == CLI_DONE && plug_registry_length(image) > 0 &&
        cli_find(secrets, "name", name) != NULL) {
        status = cli_secret_store(v->s, name, "{\"auths\":{}}", &has_changed);
    }
    if (status != CLI_DONE) {
        return status;
    }
    if (!has_changed) {
        cli_error(v->s, "The project %s has no credentials for %s.", v->group + 1,
                  registry);
        return CLI_NOT_FOUND;
    }
    cli_say(v->s, "The project %s no longer uses its credentials for %s.", v->group + 1,
            registry);
    return CLI_DONE;
}
