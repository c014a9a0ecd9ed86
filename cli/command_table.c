/* See command_table.h. */
#include "cli/command_table.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/table/areas.h"

/* The help lists the commands in this order. */
static const struct cli_command *const areas[] = {
    cli_area_apps,      cli_area_compose,  cli_area_hosts,
    cli_area_data,      cli_area_watching, cli_area_sites,
    cli_area_transfers, cli_area_people,   cli_area_setup,
};

const struct cli_command *cli_command_first(void)
{
    return areas[0];
}

const struct cli_command *cli_command_next(const struct cli_command *command)
{
    if (command[1].name != NULL) {
        return command + 1;
    }
    for (size_t i = 0; i + 1 < MU_COUNT_OF(areas); i++) {
        for (const struct cli_command *c = areas[i]; c->name != NULL; c++) {
            if (c == command) {
                return areas[i + 1];
            }
        }
    }
    return NULL;
}

const struct cli_command *cli_command_find(const char *name)
{
    for (const struct cli_command *c = cli_command_first(); c != NULL;
         c = cli_command_next(c)) {
        if (strcmp(c->name, name) == 0) {
            return c;
        }
    }
    return NULL;
}

const char *cli_command_own_group(const char *word)
{
    return strcmp(word, "host") == 0 ? "node" : word;
}

const struct cli_command *cli_command_find_in(const char *group, const char *verb)
{
    static const char *const equals[][2] = {
        {"delete", "remove"}, {"remove", "delete"}, {"create", "add"}, {"add", "create"}};
    group = cli_command_own_group(group);
    mu_auto_free char *name = mu_xasprintf("%s %s", group, verb);
    const struct cli_command *found = cli_command_find(name);
    for (size_t i = 0; i < MU_COUNT_OF(equals) && found == NULL; i++) {
        if (strcmp(equals[i][0], verb) == 0) {
            mu_auto_free char *other = mu_xasprintf("%s %s", group, equals[i][1]);
            found = cli_command_find(other);
        }
    }
    return found;
}

const struct cli_command *cli_command_first_of(const char *word)
{
    word = cli_command_own_group(word);
    size_t len = strlen(word);
    for (const struct cli_command *c = cli_command_first(); c != NULL;
         c = cli_command_next(c)) {
        if (strncmp(c->name, word, len) == 0 && c->name[len] == ' ') {
            return c;
        }
    }
    return NULL;
}

bool cli_command_is_group(const char *word)
{
    return cli_command_first_of(word) != NULL;
}
