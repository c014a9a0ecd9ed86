/* See daemon.h. */
#include "cli/daemon.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/nearest.h"
#include "base/vec.h"
#include "cli/command_table.h"
#include "cli/connection/host_config.h"
#include "cli/exit_status.h"
#include "cli/help.h"
#include "kit/texts.h"
#include "system/programs.h"

#define HELP_MAX ((size_t)1024 * 1024)

static const char *const commands[] = {"master", "agent", "local", "log", "scheduler"};

static const char commands_text[] =
    "  local     master, app scheduler and agent in one process: try this first\n"
    "  master    a master with its app scheduler; several stand for election\n"
    "  agent     offers this host's resources and runs the tasks\n"
    "  scheduler only the app scheduler; like Marathon, it uses Muster or Mesos masters\n"
    "  log       shows and checks what a stopped master has stored: muster log status,\n"
    "            muster log dump, muster log verify; also muster log recover\n";

static void put_overview(struct mu_buf *out)
{
    (void)mu_buf_printf(out,
                        "Usage: muster COMMAND [--flag=value ...]\n\n"
                        "A highly available cluster manager with the HTTP APIs of Mesos "
                        "and Marathon.\n\nMasters and agents:\n%s\nApps:\n",
                        commands_text);
    cli_help_list("", out);
    (void)mu_buf_puts(out, "\nThe options of a command for apps: muster help COMMAND\n");
    (void)mu_buf_puts(out, programs_general_help);
}

static int print(void (*put)(struct mu_buf *out))
{
    struct mu_buf out;
    mu_buf_init(&out, HELP_MAX);
    put(&out);
    bool is_written = fputs(mu_buf_str(&out), stdout) >= 0 && fflush(stdout) == 0;
    mu_buf_release(&out);
    return is_written ? CLI_DONE : CLI_FAILED;
}

/* Return the command that the user probably means by a first word that is not a command,
 * or NULL. For example, "logs" gives "app logs". */
static const char *suggest(const char *word)
{
    /* Docker, kubectl and Nomad have these names for the same commands. */
    static const char *const others[][2] = {
        {"ps", "task list"},     {"get", "app list"},       {"describe", "app show"},
        {"apply", "app create"}, {"rm", "app delete"},      {"stop", "app scale"},
        {"jobs", "job list"},    {"cron", "job create"},    {"svc", "service"},
        {"container", "task"},   {"rollout", "deployment"}, {"version", "--version"},
    };
    for (size_t i = 0; i < MU_COUNT_OF(others); i++) {
        if (strcmp(others[i][0], word) == 0) {
            return others[i][1];
        }
    }
    for (const struct cli_command *c = cli_command_first(); c != NULL;
         c = cli_command_next(c)) {
        /* People leave out the group, as in `muster scale`. */
        const char *blank = strchr(c->name, ' ');
        if (blank != NULL && strcmp(blank + 1, word) == 0) {
            return c->name;
        }
    }
    /* Groups have no rows of their own in the table. */
    static const char *const groups[] = {"app",        "task",    "node",
                                         "deployment", "service", "secret",
                                         "job",        "network", "image"};
    MU_VEC(const char *) names = {0};
    for (size_t i = 0; i < MU_COUNT_OF(commands); i++) {
        MU_VEC_PUSH(&names, commands[i]);
    }
    for (size_t i = 0; i < MU_COUNT_OF(groups); i++) {
        MU_ASSERT(cli_command_is_group(groups[i]));
        MU_VEC_PUSH(&names, groups[i]);
    }
    for (const struct cli_command *c = cli_command_first(); c != NULL;
         c = cli_command_next(c)) {
        if (strchr(c->name, ' ') == NULL) {
            MU_VEC_PUSH(&names, c->name);
        }
    }
    const char *nearest = nearest_name(word, names.v, names.count);
    MU_VEC_RELEASE(&names);
    return nearest;
}

bool cli_daemon_has_command(const char *word)
{
    return plug_is_among(word, commands, MU_COUNT_OF(commands));
}

static int refuse(const char *word)
{
    const char *nearest = suggest(word);
    if (nearest != NULL) {
        (void)fprintf(stderr, "muster: no command '%.40s'; did you mean '%s'?\n", word,
                      nearest);
    } else {
        (void)fprintf(stderr, "muster: no command '%.40s'; see muster --help\n", word);
    }
    return CLI_USAGE;
}

/* The daemon must get the process as the caller has set it up. So nothing before this
 * call may change a signal, a limit or the environment, or leave a file open. */
static int become_daemon(char **argv)
{
    struct mu_error err;
    mu_auto_free char *path = cli_host_find_daemon(&err);
    if (path != NULL) {
        (void)execv(path, argv);
        (void)mu_fail(&err, -errno, "the daemon '%s' cannot be started: %s", path,
                      mu_strerror(-errno));
    }
    (void)fprintf(stderr, "muster: %s\n", err.text);
    return CLI_FAILED;
}

int cli_daemon_run(int argc, char **argv)
{
    bool has_command = argc > 1 && argv[1][0] != '-';
    if (has_command && !cli_daemon_has_command(argv[1])) {
        return refuse(argv[1]);
    }
    struct programs_ask ask = {0};
    for (int i = 1; i < argc; i++) {
        (void)programs_read_ask(argv[i], &ask); /* the daemon reads the other flags */
    }
    if (ask.version || ask.list_plugins) {
        return become_daemon(argv);
    }
    if (ask.help != NULL && strcmp(ask.help, "man1") == 0) {
        return print(cli_help_manual);
    }
    if (has_command) {
        return become_daemon(argv);
    }
    if (ask.help == NULL) {
        (void)fputs(
            "muster: no command; 'muster local' starts a cluster on this machine, "
            "and 'muster --help' lists all commands\n",
            stderr);
        return CLI_USAGE;
    }
    if (ask.help[0] == '\0') {
        return print(put_overview);
    }
    /* For --help=all, the daemon adds the flags of the plugins to the overview. */
    int status = strcmp(ask.help, "all") == 0 ? print(put_overview) : CLI_DONE;
    return status == CLI_DONE ? become_daemon(argv) : status;
}
