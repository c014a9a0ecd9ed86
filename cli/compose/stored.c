/* See stored.h. */
#include "cli/compose/stored.h"

#include "apps/project_secrets.h"
#include "base/alloc.h"
#include "cli/commands/secrets.h"
#include "cli/compose/import.h"
#include "cli/compose/variables.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/amounts.h"
#include "containers/images/codec_credentials.h"
#include "system/clock.h"

/* ---- variables ---- */

static int set_variable(struct verb *v, const char *name, const char *path)
{
    MU_AUTO_BUF(value, (size_t)CLI_SECRET_MAX_KIB * 1024);
    if (!verb_check_variable_name(v, name)) {
        return CLI_USAGE;
    }
    int status = cli_secret_read(v->s, name, path, &value);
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
    return status != CLI_DONE ? status : verb_import_adopt(v, secrets, name);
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
    if (is_used && !verb_has(v, CLI_YES) && !cli_confirm(v->s, "Remove anyway?")) {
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
    for (size_t i = 0; i < count && status == CLI_DONE; i++) {
        const json_t *row = verb_stored_row(v, secrets, PLUG_STORED_VARIABLES, names[i]);
        status = row != NULL ? verb_stored_delete(v, row) : CLI_DONE;
        if (status == CLI_DONE) {
            cli_say(v->s, "%s: removed", names[i]);
        }
    }
    return status != CLI_DONE ? status : verb_import_forget(v, secrets, names, count);
}

static void print_variables(struct verb *v, const json_t *secrets, const json_t *rows)
{
    static const struct cli_column columns[] = {{"NAME", false, false},
                                                {"AGE", true, false},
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
        cli_table_add(&table, CLI_PLAIN, files);
        cli_table_add(&table, CLI_PLAIN, users);
    }
    cli_print_table(v->s, &table);
}

static int list_variables(struct verb *v)
{
    json_auto_t *secrets = NULL;
    int status = verb_stored_list(v, &secrets);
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
                list, json_pack("{sssssoso}", "name", name, "set", cli_text(row, "set"),
                                "users", cli_secret_user_ids(row), "imported_from",
                                verb_import_paths(v, secrets, name)));
        }
        cli_print_json(v->s, json_pack("{so}", "variables", list));
    } else if (json_array_size(rows) == 0) {
        cli_say(v->s, "The project %s has no stored variables.", v->group + 1);
    } else {
        print_variables(v, secrets, rows);
    }
    return CLI_DONE;
}

int verb_variables(struct verb *v)
{
    const char *const *words = v->s->args.words.v;
    size_t count = v->s->args.words.count;
    if (count == 0 || (count == 1 && strcmp(words[0], "ls") == 0)) {
        return list_variables(v);
    }
    if (v->s->wants_json) {
        cli_error(v->s, "Only the list of variables has the option '--json'.");
        return CLI_USAGE;
    }
    if (strcmp(words[0], "set") == 0 && (count == 2 || count == 3)) {
        return set_variable(v, words[1], count == 3 ? words[2] : "-");
    }
    if (strcmp(words[0], "import") == 0 && count >= 2) {
        return verb_import(v, words[1], words + 2, count - 2);
    }
    if (strcmp(words[0], "rm") == 0 && count >= 2) {
        return remove_variables(v, words + 1, count - 1);
    }
    cli_error(v->s,
              "Give 'ls', 'set NAME [FILE]', 'import FILE [NAME...]' or 'rm NAME...'.");
    return CLI_USAGE;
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
