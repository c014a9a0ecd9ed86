/* See stored.h. */
#include "cli/verbs/stored.h"

#include <ctype.h>
#include <unistd.h>

#include "apps/project_secrets.h"
#include "apps/secret_names.h"
#include "base/alloc.h"
#include "base/utf8.h"
#include "cli/commands/secrets.h"
#include "cli/connection/api.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/amounts.h"
#include "cli/user_files.h"
#include "containers/images/codec_credentials.h"
#include "system/clock.h"

/* An agent's limit for a secret in an environment variable. */
enum { VARIABLE_BYTES_MAX = 64 * 1024 };

static const char *stored_name(struct verb *v, const char *directory, const char *name)
{
    return mu_arena_printf(&v->texts.arena, "%s%s%s", v->group + 1, directory, name);
}

/* Add the project's rows of /muster/secrets in this directory, by their short names. */
static int list_stored(struct verb *v, const char *directory, json_t *out)
{
    size_t i;
    json_t *row;
    json_auto_t *listing = NULL;
    const char *prefix = stored_name(v, directory, "");
    int status = cli_get(v->s, "/muster/secrets", &listing);
    json_array_foreach (json_object_get(listing, "secrets"), i, row) {
        if (cmp_begins(cli_text(row, "name"), prefix)) {
            (void)json_object_set(out, cli_text(row, "name") + strlen(prefix), row);
        }
    }
    return status;
}

static int delete_stored(struct verb *v, const json_t *row)
{
    struct cli_reply reply;
    mu_auto_free char *path = mu_xasprintf("/muster/secrets/%s", cli_text(row, "name"));
    int status = cli_ask(v->s, "DELETE", path, NULL, &reply);
    if (status == CLI_DONE && !cli_reply_is_good(&reply)) {
        status = cli_reply_explain(v->s, &reply);
    }
    cli_reply_release(&reply);
    return status;
}

/* ---- variables ---- */

/* The error does not repeat the word, which may be NAME=VALUE. */
static bool check_variable_name(struct verb *v, const char *name)
{
    size_t len = strspn(name, PLUG_VARIABLE_LETTERS);
    if (name[len] == '=') {
        cli_error(v->s, "Give only the variable's name, because other users can see "
                        "arguments. The value comes from the prompt, a pipe or a file.");
    } else if (len == 0 || name[len] != '\0' || isdigit((unsigned char)name[0])) {
        cli_error(v->s, "A variable's name has letters, digits and '_', and does not "
                        "begin with a digit.");
    } else if (len > PLUG_VARIABLE_NAME_MAX ||
               strlen(stored_name(v, PLUG_STORED_VARIABLES, name)) >
                   PLUG_SECRET_NAME_MAX) {
        cli_error(v->s, "The variable's name is too long.");
    } else if (cmp_begins(name, "COMPOSE_")) {
        cli_error(v->s, "%s configures the client, so it cannot be stored.", name);
    } else {
        return true;
    }
    return false;
}

/* The client decides ${NAME:-default} without the value, so that is never empty. */
static bool
check_variable_value(struct verb *v, const char *name, const char *value, size_t len)
{
    if (len == 0) {
        cli_error(v->s,
                  "The value of %s is empty. For an empty default, write ${%s:-} in the "
                  "Compose file.",
                  name, name);
    } else if (len > VARIABLE_BYTES_MAX || strlen(value) != len ||
               !mu_utf8_is_valid(value, len)) {
        cli_error(v->s,
                  "The value of %s must be UTF-8 text of at most 64 KiB. For other data, "
                  "use 'muster secret set'.",
                  name);
    } else {
        return true;
    }
    return false;
}

/* `values` is a map of checked variables. */
static int store_variables(struct verb *v, const struct cmp_node *values)
{
    bool has_news = false;
    CMP_EACH(value, values)
    {
        bool has_changed = false;
        int status =
            cli_secret_store(v->s, stored_name(v, PLUG_STORED_VARIABLES, value->key),
                             value->text, &has_changed);
        if (status != CLI_DONE) {
            return status;
        }
        cli_say(v->s, "%s: %s", value->key, has_changed ? "stored" : "unchanged");
        has_news = has_news || has_changed;
    }
    if (has_news) {
        cli_say(v->s, "The next 'muster compose up' of %s deploys the change.",
                v->group + 1);
    }
    return CLI_DONE;
}

static int set_variable(struct verb *v, const char *name, const char *path)
{
    MU_AUTO_BUF(value, (size_t)CLI_SECRET_MAX_KIB * 1024);
    if (!check_variable_name(v, name)) {
        return CLI_USAGE;
    }
    int status = cli_secret_read(v->s, name, path, &value);
    if (status != CLI_DONE) {
        return status;
    }
    if (!check_variable_value(v, name, mu_buf_str(&value), value.len)) {
        return CLI_FAILED;
    }
    struct cmp_node *values = cmp_new(&v->texts, CLI_NODE_MAP, NULL);
    cmp_put_text(&v->texts, values, name, mu_buf_str(&value));
    return store_variables(v, values);
}

static int
read_imported_file(void *arg, const char *path, struct mu_buf *out, bool *out_is_folder)
{
    (void)arg;
    *out_is_folder = false;
    return cli_read_input(path, out);
}

/* Without names, take all variables that can be stored. Returns NULL after an error. */
static struct cmp_node *choose_imported(struct verb *v,
                                        const struct cmp_node *all,
                                        const char *const *names,
                                        size_t count)
{
    struct cmp_node *chosen = cmp_new(&v->texts, CLI_NODE_MAP, NULL);
    for (size_t i = 0; i < count; i++) {
        if (!check_variable_name(v, names[i])) {
            return NULL;
        }
        if (cmp_member(all, names[i]) == NULL) {
            cli_error(v->s, "The file has no variable %s.", names[i]);
            return NULL;
        }
        cmp_put_text(&v->texts, chosen, names[i], cmp_text(all, names[i], ""));
    }
    CMP_EACH(value, count == 0 ? all : NULL)
    {
        if (value->text[0] == '\0') {
            cli_say(v->s, "%s: skipped, because it is empty", value->key);
        } else if (cmp_begins(value->key, "COMPOSE_")) {
            cli_say(v->s, "%s: skipped, because it configures the client", value->key);
        } else {
            cmp_put_text(&v->texts, chosen, value->key, value->text);
        }
    }
    CMP_EACH(value, chosen)
    {
        if (!check_variable_name(v, value->key) ||
            !check_variable_value(v, value->key, value->text, strlen(value->text))) {
            cli_hint(v->s, "Nothing is stored, because of %s.", value->key);
            return NULL;
        }
    }
    if (chosen->count == 0) {
        cli_error(v->s, "The file has no variables to store.");
        return NULL;
    }
    return chosen;
}

static int
import_variables(struct verb *v, const char *path, const char *const *names, size_t count)
{
    const struct cmp_world world = {.read = read_imported_file,
                                    .environment = (const char *const *)environ,
                                    .folder = "/"};
    /* Warnings count as errors: a '$' in a password must not silently shorten it. */
    json_auto_t *errors = json_object();
    struct cmp_run r = {.world = &world, .errors = errors, .warnings = errors};
    const struct cmp_scope process = {NULL, cmp_process_variables(&r)};
    const struct cmp_scope file = {&process, cmp_new(&r, CLI_NODE_MAP, NULL)};
    cmp_env_file_read(&r, &file, NULL, path, false);
    const char *message;
    const json_t *unused;
    json_object_foreach (errors, message, unused) {
        cli_error(v->s, "%s", message);
    }
    const struct cmp_node *chosen =
        cmp_has_failed(&r) ? NULL : choose_imported(v, file.map, names, count);
    int status = chosen != NULL ? store_variables(v, chosen) : CLI_FAILED;
    mu_arena_release(&r.arena);
    return status;
}

static int remove_variables(struct verb *v, const char *const *names, size_t count)
{
    json_auto_t *rows = json_object();
    int status = list_stored(v, PLUG_STORED_VARIABLES, rows);
    for (size_t i = 0; i < count && status == CLI_DONE; i++) {
        if (!check_variable_name(v, names[i])) {
            return CLI_USAGE;
        }
        if (json_object_get(rows, names[i]) == NULL) {
            cli_error(v->s, "The project %s has no stored variable %s.", v->group + 1,
                      names[i]);
            return CLI_NOT_FOUND;
        }
    }
    for (size_t i = 0; i < count && status == CLI_DONE; i++) {
        status = delete_stored(v, json_object_get(rows, names[i]));
        if (status == CLI_DONE) {
            cli_say(v->s, "%s: removed", names[i]);
        }
    }
    return status;
}

static int list_variables(struct verb *v)
{
    static const struct cli_column columns[] = {{"NAME", false, false},
                                                {"AGE", true, false}};
    const char *name;
    const json_t *row;
    json_auto_t *rows = json_object();
    int status = list_stored(v, PLUG_STORED_VARIABLES, rows);
    if (status != CLI_DONE) {
        return status;
    }
    if (v->s->wants_json) {
        json_t *list = json_array();
        json_object_foreach (rows, name, row) {
            (void)json_array_append_new(
                list, json_pack("{ssss}", "name", name, "set", cli_text(row, "set")));
        }
        cli_print_json(v->s, json_pack("{so}", "variables", list));
    } else if (json_object_size(rows) == 0) {
        cli_say(v->s, "The project %s has no stored variables.", v->group + 1);
    } else {
        struct cli_table table;
        cli_table_init(&table, columns, MU_COUNT_OF(columns));
        json_object_foreach (rows, name, row) {
            char age[CLI_AMOUNT_TEXT];
            cli_table_add(&table, CLI_PLAIN, name);
            cli_table_add(&table, CLI_PLAIN,
                          cli_format_age(cli_text(row, "set"), rt_clock_wall_ms(), age));
        }
        cli_print_table(v->s, &table);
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
        return import_variables(v, words[1], words + 2, count - 2);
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
    json_auto_t *rows = json_object();
    int status = list_stored(v, PLUG_REGISTRY_CREDENTIALS, rows);
    bool has_changed = false;
    if (status == CLI_DONE && plug_registry_length(image) > 0 &&
        json_object_get(rows, strrchr(name, '/') + 1) != NULL) {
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
