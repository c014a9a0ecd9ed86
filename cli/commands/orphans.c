/* See orphans.h. */
#include "cli/commands/orphans.h"

#include <string.h>

#include "apps/app_of_task.h"
#include "base/alloc.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/session.h"

static bool is_task(const json_t *orphan)
{
    return cli_is(orphan, "kind", "task");
}

static void print_orphans(struct cli_session *s, const json_t *orphans)
{
    static const struct cli_column columns[] = {
        {.title = "ID"},
        {.title = "KIND"},
        {.title = "APP"},
        {.title = "HOST"},
        {.title = "WHY", .can_shrink = true},
    };
    struct cli_table t;
    cli_table_init(&t, columns, MU_COUNT_OF(columns));
    size_t i;
    json_t *one;
    json_array_foreach (orphans, i, one) {
        cli_table_add(&t, CLI_PLAIN, cli_text(one, "id"));
        cli_table_add(&t, CLI_PLAIN, cli_text(one, "kind"));
        cli_table_add(&t, CLI_PLAIN, cli_text(one, "app"));
        cli_table_add(&t, CLI_PLAIN, cli_text(one, "host"));
        cli_table_add(&t, CLI_DIM, cli_text(one, "why"));
    }
    cli_print_table(s, &t);
}

int cli_orphan_list(struct cli_session *s)
{
    json_t *answer;
    int status = cli_get(s, "/muster/orphans", &answer);
    if (status != CLI_DONE) {
        return status;
    }
    const char *group = s->args.words.count > 0 ? s->args.words.v[0] : "";
    cli_keep_below(json_object_get(answer, "orphans"), group,
                   (const char *[]){"app", NULL});
    if (s->wants_json) {
        cli_print_json(s, answer);
        return CLI_DONE;
    }
    const json_t *orphans = json_object_get(answer, "orphans");
    if (json_array_size(orphans) == 0 && group[0] != '\0') {
        cli_hint(s, "There are no orphans of '%s'.", group);
    } else if (json_array_size(orphans) == 0) {
        cli_hint(s, "There are no orphans: the state store knows all tasks and volumes.");
    } else {
        print_orphans(s, orphans);
        cli_hint(s, "To keep an orphan, define its app or give the app more instances. "
                    "'muster orphan delete ID' removes it.");
    }
    json_decref(answer);
    return CLI_DONE;
}

/* A word that begins with a slash names an app or a group. */
static bool is_named(const json_t *orphan, const char *word)
{
    if (word[0] != '/') {
        struct plug_task_name name;
        return cli_is(orphan, "id", word) ||
               strcmp(plug_task_name(cli_text(orphan, "id"), &name), word) == 0;
    }
    mu_auto_free char *group = cli_app_id(word);
    const char *app = cli_text(orphan, "app");
    size_t len = strcmp(group, "/") == 0 ? 0 : strlen(group);
    return strncmp(app, group, len) == 0 && (app[len] == '\0' || app[len] == '/');
}

static const char *first_volume(const json_t *orphan)
{
    return cli_text(json_array_get(json_object_get(orphan, "volumes"), 0), "id");
}

/* Put the named orphans into `chosen`, by id. `doomed` gets the first volume of each
 * chosen home. */
static int
choose(struct cli_session *s, const json_t *orphans, json_t *chosen, json_t *doomed)
{
    for (size_t k = 0; k < s->args.words.count; k++) {
        bool is_found = false;
        size_t i;
        json_t *one;
        json_array_foreach (orphans, i, one) {
            if (!is_named(one, s->args.words.v[k])) {
                continue;
            }
            if (is_found && s->args.words.v[k][0] != '/') {
                cli_error(s,
                          "Several orphans have the name %s. 'muster orphan list' shows "
                          "their ids.",
                          s->args.words.v[k]);
                return CLI_USAGE;
            }
            is_found = true;
            (void)json_object_set(chosen, cli_text(one, "id"), one);
            if (!is_task(one) && first_volume(one)[0] != '\0') {
                (void)json_object_set(doomed, first_volume(one), one);
            }
        }
        if (!is_found) {
            cli_error(s, "There is no orphan %s%s. 'muster orphan list' shows them all.",
                      s->args.words.v[k][0] == '/' ? "of " : "", s->args.words.v[k]);
            return CLI_NOT_FOUND;
        }
    }
    return CLI_DONE;
}

static int delete_one(struct cli_session *s, const json_t *orphan)
{
    mu_auto_free char *id = cli_encode(cli_text(orphan, "id"));
    mu_auto_free char *path = mu_xasprintf("/muster/orphans/%s", id);
    struct cli_reply r;
    int status = cli_ask(s, "DELETE", path, NULL, &r);
    if (status == CLI_DONE && !cli_reply_is_good(&r)) {
        status = cli_reply_explain(s, &r);
    }
    cli_reply_release(&r);
    return status;
}

/* The master ends a task together with its volumes. */
static bool goes_with_volumes(const json_t *orphan, const json_t *doomed)
{
    return is_task(orphan) && json_object_get(doomed, first_volume(orphan)) != NULL;
}

static int delete_all(struct cli_session *s, json_t *ending, const json_t *doomed)
{
    if (!s->wants_json) {
        print_orphans(s, ending);
    }
    if (!cli_has(&s->args, CLI_YES) &&
        !cli_confirm(s, "Kill these tasks, and delete these volumes?")) {
        return CLI_FAILED;
    }
    int status = CLI_DONE;
    for (size_t i = 0; i < json_array_size(ending) && status == CLI_DONE; i++) {
        const json_t *one = json_array_get(ending, i);
        status = goes_with_volumes(one, doomed) ? CLI_DONE : delete_one(s, one);
    }
    if (status == CLI_DONE && s->wants_json) {
        cli_print_json(s, json_pack("{s:O}", "orphans", ending));
    } else if (status == CLI_DONE) {
        size_t count = json_array_size(ending);
        cli_say(s, "Deleted %zu orphan%s.", count, count == 1 ? "" : "s");
    }
    return status;
}

int cli_orphan_delete(struct cli_session *s)
{
    json_t *answer;
    int status = cli_get(s, "/muster/orphans", &answer);
    if (status != CLI_DONE) {
        return status;
    }
    const json_t *orphans = json_object_get(answer, "orphans");
    json_t *chosen = json_object(), *doomed = json_object(), *ending = json_array();
    status = choose(s, orphans, chosen, doomed);
    size_t i;
    json_t *one;
    json_array_foreach (orphans, i, one) {
        if (json_object_get(chosen, cli_text(one, "id")) != NULL ||
            goes_with_volumes(one, doomed)) {
            (void)json_array_append(ending, one);
        }
    }
    status = status == CLI_DONE ? delete_all(s, ending, doomed) : status;
    json_decref(ending);
    json_decref(doomed);
    json_decref(chosen);
    json_decref(answer);
    return status;
}
