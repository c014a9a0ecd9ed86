/* The entry point of the program muster. It runs the commands for users, such as
 * `muster app list`, and leaves all other command lines to daemon.c. */
#include <errno.h>
#include <fcntl.h>
#include <locale.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/alloc.h"
#include "cli/command_table.h"
#include "cli/completion.h"
#include "cli/connection/connect.h"
#include "cli/daemon.h"
#include "cli/exit_status.h"
#include "cli/external.h"
#include "cli/help.h"
#include "cli/hints.h"
#include "cli/meant.h"
#include "cli/needs.h"
#include "cli/session.h"
#include "cli/unsupported.h"
#include "os/beyond_posix.h"

/* The plugins of a secure cluster that this build leaves out (meson.build). */
#ifndef MUSTER_SETUP_LACKS
#define MUSTER_SETUP_LACKS ""
#endif

#define HELP_MAX ((size_t)1024 * 1024)

/* Return the index of the command's first word. Common options may come before it, as in
 * `muster --url=m1 app list`. */
static int find_word(int argc, const char *const *argv)
{
    int at = 1;
    while (at < argc && argv[at][0] == '-') {
        if (strcmp(argv[at], "--url") == 0) {
            at++; /* its value */
        } else if (strcmp(argv[at], "--json") != 0 &&
                   strncmp(argv[at], "--url=", 6) != 0) {
            return argc; /* a flag of masters and agents, or --help */
        }
        at++;
    }
    return at < argc ? at : argc;
}

/* Return false if the two words start a master or an agent. `muster agent` runs an agent,
 * but `muster agent join` is a command for users. */
static bool is_user_command(const char *word, const char *next)
{
    bool is_role = strcmp(word, "agent") == 0 || strcmp(word, "master") == 0;
    return !is_role || (next[0] != '\0' && next[0] != '-');
}

static bool is_for_users(int argc, const char *const *argv)
{
    int at = find_word(argc, argv);
    return at < argc &&
           (cli_command_find(argv[at]) != NULL || cli_command_is_group(argv[at])) &&
           is_user_command(argv[at], at + 1 < argc ? argv[at + 1] : "");
}

/* ---- the name of the command ---- */

static void print_group(struct cli_session *s, const char *group)
{
    struct mu_buf out;
    mu_buf_init(&out, HELP_MAX);
    (void)mu_buf_printf(&out, "Usage: muster %s COMMAND\n\n", group);
    cli_help_list(cli_command_own_group(group), &out);
    cli_help_leading(cli_command_first_of(group), &out);
    (void)mu_buf_puts(&out, "\nFor the options of a command: muster help ");
    (void)mu_buf_printf(&out, "%s COMMAND\n", group);
    cli_write(s, mu_buf_str(&out), out.len);
    mu_buf_release(&out);
}

static int refuse_word(struct cli_session *s, const char *group, const char *word)
{
    mu_auto_free char *meant = cli_meant_in_group(group, word);
    const char *advice = cli_advice_for_verb(group, word);
    if (advice != NULL) {
        cli_error(s, "Muster does not support '%s %s'. %s", group, word, advice);
    } else if (meant != NULL) {
        cli_error(s, "There is no command 'muster %s %s'. Did you mean 'muster %s'?",
                  group, word, meant);
    } else {
        cli_error(s, "There is no command 'muster %s %s'. 'muster help %s' lists them.",
                  group, word, group);
    }
    return CLI_USAGE;
}

/* Find the command that argv names. Sets s->command, and returns the index of the
 * command's first argument. If argv names only a group or an unknown command, the
 * function prints the help or an error instead, and *out_status is the exit status. */
static int find_command(
    struct cli_session *s, int argc, const char *const *argv, int at, int *out_status)
{
    const char *word = argv[at];
    *out_status = CLI_DONE;
    if (!cli_command_is_group(word)) {
        s->command = cli_command_find(word);
        return at + 1;
    }
    const struct cli_command *any = cli_command_first_of(word);
    if (any->leading != NULL) {
        struct mu_error err;
        int count = cli_arguments_parse_leading(any, argc - at - 1, argv + at + 1,
                                                &s->args, &err);
        if (count < 0) {
            cli_error(s, "%s", err.text);
            *out_status = any->fails_with_one ? CLI_FAILED : CLI_USAGE;
            return argc;
        }
        at += count;
    }
    const char *second = at + 1 < argc ? argv[at + 1] : "";
    /* A cluster has one network, so its group alone shows it. `muster help` has at 0. */
    if (at > 0 && strcmp(word, "network") == 0 && strcmp(second, "--help") != 0 &&
        strcmp(second, "-h") != 0 && (second[0] == '\0' || second[0] == '-')) {
        s->command = cli_command_find("network show");
        return at + 1;
    }
    /* A group without a command prints the commands of the group. */
    if (second[0] == '\0' || second[0] == '-' || strcmp(second, "help") == 0) {
        print_group(s, word);
        return argc;
    }
    s->command = cli_command_find_in(word, second);
    if (s->command == NULL) {
        int status = refuse_word(s, word, second);
        *out_status = any->fails_with_one ? CLI_FAILED : status;
    }
    return at + 2;
}

/* ---- muster help ---- */

static int run_help(struct cli_session *s, const char *const *words, size_t count)
{
    if (count == 0 || strcmp(words[0], "all") == 0 || strcmp(words[0], "guards") == 0) {
        struct mu_buf out;
        mu_buf_init(&out, HELP_MAX);
        if (count == 0) {
            cli_help_everyday(&out);
        } else if (strcmp(words[0], "all") == 0) {
            cli_help_all(&out);
        } else {
            cli_help_guards(&out);
        }
        cli_write(s, mu_buf_str(&out), out.len);
        mu_buf_release(&out);
        return CLI_DONE;
    }
    /* find_command() expects the first word to name a command or a group. For `muster
     * help`, no other function has checked that word yet. */
    if (!cli_command_is_group(words[0]) && cli_command_find(words[0]) == NULL) {
        cli_error(s,
                  cli_daemon_has_command(words[0])
                      ? "'muster %s --help' describes this command."
                      : "There is no command '%s'. 'muster help all' lists them.",
                  words[0]);
        mu_auto_free char *meant = cli_meant_by_word(words[0]);
        if (meant != NULL && !cli_daemon_has_command(words[0])) {
            cli_hint(s, "Did you mean 'muster %s'?", meant);
        }
        return CLI_USAGE;
    }
    int status;
    s->command = NULL; /* was `help`; stays NULL if the words name only a group */
    (void)find_command(s, (int)count, words, 0, &status);
    if (status == CLI_DONE && s->command != NULL) {
        struct mu_buf out;
        mu_buf_init(&out, HELP_MAX);
        cli_help_command(s->command, &out);
        cli_write(s, mu_buf_str(&out), out.len);
        mu_buf_release(&out);
    }
    return status;
}

/* ---- the command itself ---- */

static void name_missing_plugin(struct cli_session *s, int status)
{
    const char *plugin = cli_needed_plugin(s->command->name);
    bool has_failed =
        status != CLI_DONE && status != CLI_INTERRUPTED && status != CLI_NOT_FOUND;
    if (has_failed && s->lacks_route && plugin != NULL) {
        cli_hint(
            s,
            "This needs the plugin %s. 'muster --list_plugins' on the master shows "
            "whether its build has it, and 'muster plugin list' whether it is loaded.",
            plugin);
    }
}

static int run_command(struct cli_session *s, int argc, const char *const *argv)
{
    struct mu_error err;
    /* All mistakes in the arguments are found before the first request is sent. */
    if (cli_arguments_parse(s->command, argc, argv, &s->args, &err) < 0) {
        cli_error(s, "%s", err.text);
        cli_hint(s, "'muster help %s' describes the command.", s->command->name);
        return s->command->fails_with_one ? CLI_FAILED : CLI_USAGE;
    }
    s->wants_json = cli_has(&s->args, CLI_JSON);
    if (cli_has(&s->args, CLI_HELP)) {
        /* A name such as "app list" is a single word here, and find_command() accepts
         * that. */
        return run_help(s, &s->command->name, 1);
    }
    /* The commands `help` and `completion` read the table of commands. To avoid a
     * circular dependency, their rows in that table have no `run` function. */
    bool is_completion = strcmp(s->command->name, "completion") == 0;
    if (s->command->run == NULL && !is_completion) {
        return run_help(s, s->args.words.v, s->args.words.count);
    }
    if (is_completion) {
        return cli_completion_run(s);
    }
    if (!OS_CAN_BE_HOST && cli_runs_on_host(s->command->name)) {
        cli_error(s,
                  "'muster %s' needs a Linux host. Run it there through ssh, or set up "
                  "the hosts with 'muster setup'.",
                  s->command->name);
        return CLI_FAILED;
    }
    if (MUSTER_SETUP_LACKS[0] != '\0' && cli_sets_up_host(s->command->name)) {
        cli_error(
            s,
            "'muster %s' needs plugins that this build lacks. Add them to -Dplugins: %s",
            s->command->name, MUSTER_SETUP_LACKS);
        return CLI_FAILED;
    }
    if (s->command->is_local) {
        int status = s->command->run(s);
        name_missing_plugin(s, status);
        return status;
    }
    int status =
        cli_connect(s, cli_value(&s->args, CLI_URL), cli_value(&s->args, CLI_CA));
    if (status == CLI_DONE) {
        cli_hints_before(s);
        status = s->command->run(s);
        name_missing_plugin(s, status);
        cli_hints_after(s, status);
        cli_disconnect(s, status);
    }
    return status;
}

/* Builders, git and the variables of a Compose file must not see the token. */
static char *take_token(void)
{
    /* NOLINTBEGIN(concurrency-mt-unsafe): there is one thread */
    const char *text = getenv("MUSTER_TOKEN");
    char *token =
        text != NULL && text[0] != '\0' ? mu_xstrndup(text, strcspn(text, "\r\n")) : NULL;
    (void)unsetenv("MUSTER_TOKEN"); /* the name is valid */
    /* NOLINTEND(concurrency-mt-unsafe) */
    return token;
}

/* If the caller has closed standard input, the next socket would take its number, and
 * `exec` would wait for input from there. */
static void ensure_standard_input(void)
{
    if (fcntl(STDIN_FILENO, F_GETFD) < 0) {
        /* It gets the lowest free number. Child processes inherit it on purpose. */
        (void)open("/dev/null", O_RDONLY);
    }
}

static int run(int argc, const char *const *argv)
{
    ensure_standard_input();
    struct cli_session s = {.token = take_token()};
    /* The width of characters comes from the locale. The user's locale may lack UTF-8, so
     * always use one that has it.
     * NOLINTNEXTLINE(concurrency-mt-unsafe): there is one thread */
    (void)setlocale(LC_CTYPE, OS_UTF8_LOCALE);
    cli_screen_open(&s.out, STDOUT_FILENO);
    cli_screen_open(&s.err, STDERR_FILENO);
    int at = find_word(argc, argv);
    int status;
    int first = find_command(&s, argc, argv, at, &status);
    if (status == CLI_DONE && s.command != NULL) {
        /* Options before the command have the same effect as options after it. */
        MU_VEC(const char *) args = {0};
        for (int i = 1; i < at; i++) {
            MU_VEC_PUSH(&args, argv[i]);
        }
        for (int i = first; i < argc; i++) {
            MU_VEC_PUSH(&args, argv[i]);
        }
        status = run_command(&s, (int)args.count, args.v);
        MU_VEC_RELEASE(&args);
    }
    /* A full disk must not look like success to a script. If the reader of a pipe is
     * gone, the signal SIGPIPE has ended the process already. */
    if (s.is_output_lost && status == CLI_DONE) {
        cli_error(&s, "The output could not be written.");
        status = CLI_FAILED;
    }
    cli_arguments_release(&s.args);
    free(s.token);
    free(s.profile_key);
    return status;
}

static bool is_own_word(const char *word)
{
    return cli_command_find(word) != NULL || cli_command_is_group(word) ||
           cli_daemon_has_command(word);
}

/* The program for a word that is none of Muster's own commands, or NULL. */
static char *find_external(const char *word)
{
    return is_own_word(word) ? NULL : cli_external_find(word);
}

int main(int argc, char **argv)
{
    bool is_help = argc == 3 && strcmp(argv[1], "help") == 0;
    int at = is_help ? 2 : find_word(argc, (const char *const *)argv);
    mu_auto_free char *program = at < argc ? find_external(argv[at]) : NULL;
    if (program != NULL) {
        char option[] = "--help";
        char *for_help[] = {argv[0], option, argv[at], NULL};
        return cli_external_run(program, is_help ? for_help : argv, at);
    }
    if (!is_help && at < argc && !is_own_word(argv[at])) {
        return cli_daemon_refuse(argv[at]);
    }
    return is_for_users(argc, (const char *const *)argv)
               ? run(argc, (const char *const *)argv)
               : cli_daemon_run(argc, argv);
}
