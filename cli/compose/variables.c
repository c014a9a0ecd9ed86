/* See variables.h. */
#include "cli/compose/variables.h"

#include <ctype.h>

#include "apps/project_secrets.h"
#include "apps/secret_names.h"
#include "base/alloc.h"
#include "base/utf8.h"
#include "cli/commands/secrets.h"
#include "cli/connection/api.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/projects/requests.h"
#include "cli/translate/reading/imports.h"

/* An agent's limit for a secret in an environment variable. */
enum { VARIABLE_BYTES_MAX = 64 * 1024 };

const char *verb_stored_name(struct verb *v, const char *directory, const char *key)
{
    return mu_arena_printf(&v->texts.arena, "%s%s%s", v->group + 1, directory, key);
}

int verb_stored_list(struct verb *v, json_t **out)
{
    json_auto_t *listing = NULL;
    int status = cli_get(v->s, "/muster/secrets", &listing);
    *out = json_incref(json_object_get(listing, "secrets"));
    return status;
}

const json_t *verb_stored_row(struct verb *v,
                              const json_t *secrets,
                              const char *directory,
                              const char *key)
{
    return cli_find(secrets, "name", verb_stored_name(v, directory, key));
}

json_t *verb_stored_rows(struct verb *v, const json_t *secrets, const char *directory)
{
    size_t i;
    json_t *row, *rows = json_array();
    mu_auto_free char *prefix = mu_xasprintf("%s%s", v->group + 1, directory);
    json_array_foreach (secrets, i, row) {
        if (cmp_begins(cli_text(row, "name"), prefix)) {
            (void)json_array_append(rows, row);
        }
    }
    return rows;
}

int verb_stored_delete(struct verb *v, const json_t *row)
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

/* The error does not repeat the word, which may be NAME=VALUE. */
bool verb_check_variable_name(struct verb *v, const char *name)
{
    size_t len = strspn(name, PLUG_VARIABLE_LETTERS);
    if (name[len] == '=') {
        cli_error(v->s, "Give only the variable's name, because other users can see "
                        "arguments. The value comes from the prompt, a pipe or a file.");
    } else if (len == 0 || name[len] != '\0' || isdigit((unsigned char)name[0])) {
        cli_error(v->s, "A variable's name has letters, digits and '_', and does not "
                        "begin with a digit.");
    } else if (len > PLUG_VARIABLE_NAME_MAX ||
               strlen(verb_stored_name(v, PLUG_STORED_VARIABLES, name)) >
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
bool verb_check_variable_value(struct verb *v,
                               const char *name,
                               const char *value,
                               size_t len)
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

int verb_compare_variable(struct verb *v, const struct cmp_node *value, bool *out_differs)
{
    struct cli_reply r;
    mu_auto_free char *path =
        mu_xasprintf("/muster/secrets/%s?roll=false&dryRun=true",
                     verb_stored_name(v, PLUG_STORED_VARIABLES, value->key));
    int status = cli_put_bytes(v->s, path, value->text, strlen(value->text), &r);
    if (status == CLI_DONE && !cli_reply_is_good(&r)) {
        status = cli_reply_explain(v->s, &r);
    } else if (status == CLI_DONE) {
        *out_differs = json_is_true(json_object_get(r.json, "changed"));
    }
    cli_reply_release(&r);
    return status;
}

/* An import stores interpolated values. `values` are being stored anew. */
static void warn_of_copies(struct verb *v,
                           const json_t *secrets,
                           const struct cmp_node *values,
                           const char *name)
{
    json_auto_t *rows = verb_stored_rows(v, secrets, PLUG_IMPORTED_FILES);
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const char *copy;
        const json_t *unused;
        json_t *sources = json_object_get(
            json_object_get(json_array_get(rows, i), "env_file"), "sources");
        json_object_foreach (sources, copy, unused) {
            if (cmp_import_lists(sources, copy, name) &&
                cmp_member(values, copy) == NULL) {
                cli_hint(
                    v->s,
                    "Warning: %s was imported with an earlier value of %s in it. Set "
                    "%s too.",
                    copy, name, copy);
            }
        }
    }
}

/* `changed` lists the names that have got new values. */
static int say_how_to_deploy(struct verb *v, const json_t *changed, bool is_used)
{
    size_t i;
    const json_t *name;
    MU_AUTO_BUF(pending, SIZE_MAX);
    json_auto_t *states = NULL;
    int status = cli_project_variables(v->s, v->group, &states);
    json_array_foreach (changed, i, name) {
        if (cli_is(cli_find(states, "name", json_string_value(name)), "state",
                   "pending")) {
            (void)mu_buf_printf(&pending, " %s", json_string_value(name));
        }
    }
    if (pending.len > 0) {
        cli_say(v->s,
                "'muster compose -p %s variables deploy%s' or the next 'muster compose "
                "up' deploys the change.",
                v->group + 1, mu_buf_str(&pending));
    } else if (is_used) {
        cli_say(v->s, "The next 'muster compose up' of %s deploys the change.",
                v->group + 1);
    } else {
        cli_say(v->s,
                "A service of %s that refers to a new value gets it at the next 'muster "
                "compose up'.",
                v->group + 1);
    }
    return status;
}

int verb_store_variables(struct verb *v,
                         const json_t *secrets,
                         const struct cmp_node *values)
{
    bool is_dry = verb_has(v, CLI_DRY_RUN), is_used = false;
    json_auto_t *changed = json_array();
    CMP_EACH(value, values)
    {
        bool has_changed = false;
        int status =
            is_dry
                ? verb_compare_variable(v, value, &has_changed)
                : cli_secret_store(v->s,
                                   verb_stored_name(v, PLUG_STORED_VARIABLES, value->key),
                                   value->text, &has_changed);
        if (status != CLI_DONE) {
            return status;
        }
        const json_t *row =
            verb_stored_row(v, secrets, PLUG_STORED_VARIABLES, value->key);
        const char *change = row != NULL ? "replaced" : "stored";
        cli_say(v->s, "%s: %s%s", value->key, is_dry && has_changed ? "would be " : "",
                has_changed ? change : "unchanged");
        if (has_changed) {
            mu_auto_free char *users = cli_secret_users(v->s, row);
            is_used |= users[0] != '\0';
            warn_of_copies(v, secrets, values, value->key);
            (void)json_array_append_new(changed, json_string(value->key));
        }
    }
    if (json_array_size(changed) == 0 || is_dry || verb_has(v, VERB_DEPLOY)) {
        return CLI_DONE;
    }
    return say_how_to_deploy(v, changed, is_used);
}
