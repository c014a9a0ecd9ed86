/* See meant.h. */
#include "cli/meant.h"

#include <string.h>

#include <muster/task.h>

#include "base/alloc.h"
#include "base/nearest.h"
#include "base/vec.h"
#include "cli/command_table.h"
#include "cli/translate/reading/file_names.h"

/* A list has a blank before and after each of its words. */
static bool is_listed(const char *word, const char *list)
{
    mu_auto_free char *wanted = mu_xasprintf(" %s ", word);
    return strstr(list, wanted) != NULL;
}

/* ---- the second word ---- */

/* Find the command for a word that other tools use. The spelling would suggest
 * nothing, or the wrong command. */
static char *find_synonym(const char *group, const char *verb)
{
    static const struct {
        const char *words, *command, *arguments;
    } rows[] = {
        {" ls ps ", "list", ""},
        {" status inspect info describe get ", "show", ""},
        {" status inspect info describe get show ", "list", ""},
        {" ls list ", "show", ""},
        {" stop suspend pause down kill ", "scale", " APP 0"},
        {" start resume up ", "scale", " APP 1"},
        {" rm remove del destroy ", "delete", ""},
        {" rm remove del destroy delete stop restart ", "kill", ""},
        {" rm del destroy delete ", "remove", ""},
        {" rm delete stop abort rollback undo ", "cancel", ""},
        {" update edit change ", "set", ""},
        {" add apply deploy run ", "create", ""},
        {" undo revert ", "rollback", ""},
        {" history ", "versions", ""},
        {" history ", "runs", ""},
        {" kill cancel abort ", "stop", ""},
        {" rm remove del destroy delete ", "revoke", ""},
        {" add create new put ", "set", ""},
        {" new invite set ", "add", ""},
        {" new ", "create", ""},
        {" cp ", "copy", ""},
        {" shell ssh sh ", "exec", ""},
    };
    const struct cli_command *same = cli_command_find_in(group, verb);
    if (same != NULL) {
        return mu_xstrdup(same->name);
    }
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        const struct cli_command *c = cli_command_find_in(group, rows[i].command);
        if (c != NULL && is_listed(verb, rows[i].words)) {
            return mu_xasprintf("%s%s", c->name, rows[i].arguments);
        }
    }
    return NULL;
}

static char *find_elsewhere(const char *group, const char *verb)
{
    static const struct {
        const char *groups, *verbs, *command;
    } rows[] = {
        {" node agent ", " add create invite ", "agent token HOST"},
        {" master ", " add create invite ", "master token HOST"},
        {" master ", " start run ", "master"},
        {" agent ", " start run ", "agent"},
        {" backup ", " list ls show ", "volume backups"},
        {" backup ", " create add run now ", "volume backup APP"},
        {" app task service ", " forward port-forward tunnel ", "forward APP PORT"},
        {" app ", " backup ", "volume backup APP"},
        {" app ", " restore ", "volume restore APP --backup=latest"},
        {" app ", " env ", "app set APP --env KEY=VALUE"},
        {" app ", " tasks ", "task list APP"},
        {" compose ", " versions history ", "compose releases"},
    };
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        if (is_listed(group, rows[i].groups) && is_listed(verb, rows[i].verbs)) {
            return mu_xstrdup(rows[i].command);
        }
    }
    return NULL;
}

/* The group that people mix up with this one, or "". */
static const char *neighbour_of(const char *group)
{
    static const char *const pairs[][2] = {
        {"agent", "node"},    {"node", "agent"},        {"master", "node"},
        {"app", "task"},      {"task", "app"},          {"service", "app"},
        {"backup", "volume"}, {"https", "certificate"}, {"certificate", "https"},
    };
    for (size_t i = 0; i < MU_COUNT_OF(pairs); i++) {
        if (strcmp(pairs[i][0], group) == 0) {
            return pairs[i][1];
        }
    }
    return "";
}

static char *find_misspelled_verb(const char *group, const char *verb)
{
    MU_VEC(const char *) verbs = {0};
    size_t len = strlen(group);
    for (const struct cli_command *c = cli_command_first(); c != NULL;
         c = cli_command_next(c)) {
        if (strncmp(c->name, group, len) == 0 && c->name[len] == ' ') {
            MU_VEC_PUSH(&verbs, c->name + len + 1);
        }
    }
    const char *nearest = nearest_name(verb, verbs.v, verbs.count);
    MU_VEC_RELEASE(&verbs);
    return nearest != NULL ? mu_xasprintf("%s %s", group, nearest) : NULL;
}

char *cli_meant_in_group(const char *group, const char *verb)
{
    group = cli_command_own_group(group);
    char *meant = find_elsewhere(group, verb);
    if (meant == NULL) {
        meant = find_synonym(group, verb);
    }
    if (meant == NULL) {
        meant = find_synonym(neighbour_of(group), verb);
    }
    return meant != NULL ? meant : find_misspelled_verb(group, verb);
}

/* ---- the first word ---- */

static char *find_misspelled_word(const char *word)
{
    static const char *const without_rows[] = {"local", "log", "scheduler", "host"};
    struct mu_strings names = {0};
    for (const struct cli_command *c = cli_command_first(); c != NULL;
         c = cli_command_next(c)) {
        mu_auto_free char *first = mu_xstrndup(c->name, strcspn(c->name, " "));
        mu_strings_add(&names, first);
    }
    for (size_t i = 0; i < MU_COUNT_OF(without_rows); i++) {
        mu_strings_add(&names, without_rows[i]);
    }
    const char *nearest = nearest_name(word, (const char *const *)names.v, names.count);
    char *meant = nearest != NULL ? mu_xstrdup(nearest) : NULL;
    mu_strings_release(&names);
    return meant;
}

/* Beside a Compose file, people mean its project. */
static char *find_compose_verb(const char *word)
{
    if (cli_compose_file_here() == NULL) {
        return NULL;
    }
    if (strcmp(word, "deploy") == 0) {
        return mu_xstrdup("compose up -d");
    }
    const struct cli_command *verb = cli_command_find_in("compose", word);
    return verb != NULL && strcmp(word, "version") != 0 ? mu_xstrdup(verb->name) : NULL;
}

char *cli_meant_by_word(const char *word)
{
    char *verb = find_compose_verb(word);
    if (verb != NULL) {
        return verb;
    }
    /* Docker, kubectl and Nomad have these names for the same commands. */
    static const char *const others[][2] = {
        {" ps ", "task list"},
        {" get ls ", "app list"},
        {" describe inspect ", "app show"},
        {" rm remove ", "app delete"},
        {" cron ", "job create"},
        {" svc ", "service"},
        {" container containers ", "task"},
        {" rollout ", "deployment"},
        {" version ", "--version"},
        {" deploy ", "apply"},
        {" project projects stack ", "compose"},
        {" port-forward tunnel proxy ", "forward"},
        {" shell ssh ", "task exec"},
        {" agents machines servers ", "node list"},
        {" cert certs ", "certificate list"},
        {" info ", "status"},
        {" volumes ", "volume list"},
        {" images ", "image list"},
        {" push ", "image push"},
    };
    for (size_t i = 0; i < MU_COUNT_OF(others); i++) {
        if (is_listed(word, others[i][0])) {
            return mu_xstrdup(others[i][1]);
        }
    }
    if (is_listed(word, " up down stop start pull build cp config ")) {
        return mu_xasprintf("compose %s", word);
    }
    for (const struct cli_command *c = cli_command_first(); c != NULL;
         c = cli_command_next(c)) {
        /* People leave out the group, as in `muster scale`. */
        const char *blank = strchr(c->name, ' ');
        if (blank != NULL && strcmp(blank + 1, word) == 0) {
            return mu_xstrdup(c->name);
        }
    }
    size_t len = strlen(word);
    if (len > 1 && word[len - 1] == 's') {
        mu_auto_free char *singular = mu_xstrndup(word, len - 1);
        const struct cli_command *list = cli_command_find_in(singular, "list");
        if (list != NULL) {
            return mu_xstrdup(list->name);
        }
    }
    return find_misspelled_word(word);
}
