/* See arguments.h. */
#include "cli/arguments.h"

#include <string.h>

#include <muster/time.h>

#include "base/nearest.h"
#include "base/parse.h"
#include "cli/unsupported.h"

bool cli_takes(const struct cli_command *command, enum cli_option option)
{
    return cli_option_is_in(option, command->options) ||
           cli_option_is_in(option, CLI_OPTIONS(CLI_COMMON));
}

/* Compare the name of an option. An underscore matches a hyphen, as in the flags of
 * masters. */
static bool is_name(const char *text, size_t len, const char *name)
{
    if (strlen(name) != len) {
        return false;
    }
    for (size_t i = 0; i < len; i++) {
        if ((text[i] == '_' ? '-' : text[i]) != name[i]) {
            return false;
        }
    }
    return true;
}

/* Return the option with this name, or CLI_OPTION_COUNT. */
static enum cli_option
find_long(const struct cli_command *command, const char *text, size_t len)
{
    enum cli_option o = 0;
    while (o < CLI_OPTION_COUNT &&
           !(cli_takes(command, o) && is_name(text, len, cli_option_row(o)->name))) {
        o++;
    }
    if (o == CLI_OPTION_COUNT && is_name(text, len, "host")) {
        return find_long(command, "node", strlen("node"));
    }
    return o;
}

/* Options of different commands may share a letter, so search only the options of this
 * command. */
static enum cli_option find_letter(const struct cli_command *command, char letter)
{
    enum cli_option o = 0;
    while (o < CLI_OPTION_COUNT &&
           !(cli_takes(command, o) && cli_option_row(o)->letter == letter)) {
        o++;
    }
    return o;
}

/* True if other tools have the name `typed` for this option. */
static bool is_other_name(const char *typed, const char *option)
{
    static const char *const others[][2] = {{"retry", "retries"},
                                            {"timeout", "time-limit"},
                                            {"cron", "schedule"},
                                            {"tz", "timezone"}};
    for (size_t i = 0; i < MU_COUNT_OF(others); i++) {
        if (strcmp(others[i][0], typed) == 0 && strcmp(others[i][1], option) == 0) {
            return true;
        }
    }
    return false;
}

/* `letter` points into `arg`, and is NULL for a long option. */
static int fail_unknown(const struct cli_command *command,
                        const char *arg,
                        const char *letter,
                        struct mu_error *err)
{
    const char *given = letter != NULL ? letter : arg + 2;
    size_t len = letter != NULL ? 1 : strcspn(given, "=");
    const char *advice = cli_advice_for_option(command->name, given, len);
    if (advice != NULL) {
        return mu_fail(err, MU_E_INVALID, "Muster does not support '%s %s%.*s'. %s",
                       command->name, letter != NULL ? "-" : "--", (int)len, given,
                       advice);
    }
    /* Suggest only options that this command has. */
    const char *names[CLI_OPTION_COUNT];
    size_t count = 0;
    for (enum cli_option o = 0; o < CLI_OPTION_COUNT; o++) {
        if (cli_takes(command, o)) {
            names[count++] = cli_option_row(o)->name;
        }
    }
    mu_auto_free char *name = mu_xstrndup(arg + 2, strcspn(arg + 2, "="));
    /* Suggest nothing for a single letter, because all other letters are equally similar.
     */
    const char *nearest = arg[1] == '-' ? nearest_name(name, names, count) : NULL;
    for (size_t i = 0; i < count && nearest == NULL; i++) {
        nearest = is_other_name(name, names[i]) ? names[i] : NULL;
    }
    /* It is probably a flag of the other program, and a similar one means something else.
     */
    if (command->fails_with_one) {
        return mu_fail(err, MU_E_INVALID, "muster %s has no option '%.40s'",
                       command->name, arg);
    }
    if (nearest != NULL) {
        return mu_fail(err, MU_E_INVALID, "no option '--%.40s'; did you mean '--%s'?",
                       name, nearest);
    }
    /* `muster run --cpus=2` works, so people also try `muster app set web --cpus=2`. */
    if (strcmp(command->name, "app set") == 0 && arg[1] == '-') {
        return mu_fail(err, MU_E_INVALID, "no option '--%.40s'; write %.40s=VALUE", name,
                       name);
    }
    if (strcmp(command->name, "apply") == 0 && strcmp(name, "dry-run") == 0) {
        return mu_fail(err, MU_E_INVALID, "no option '--dry-run'; use 'muster diff'");
    }
    if (strcmp(command->name, "job run") == 0 && strcmp(name, "schedule") == 0) {
        return mu_fail(err, MU_E_INVALID,
                       "no option '--schedule'; use 'muster job create'");
    }
    return mu_fail(err, MU_E_INVALID, "muster %s has no option '%.40s'", command->name,
                   arg);
}

static int
check_value(const struct cli_option_row *row, const char *text, struct mu_error *err)
{
    uint64_t count;
    double number;
    int status = 0;
    const char *wanted = "a whole number";
    /* Only the master can check the other kinds, such as the name of an app. */
    if (row->kind == CLI_COUNT) {
        status = mu_parse_u64(text, &count, NULL);
    } else if (row->kind == CLI_NUMBER) {
        wanted = "a number";
        status = mu_parse_double(text, &number, NULL);
        /* The amount of a resource cannot be negative. */
        status = status == 0 && number < 0 ? MU_E_INVALID : status;
    } else if (row->kind == CLI_DURATION) {
        wanted = "a time such as 30s or 5m";
        status = mu_duration_parse(text, &count, NULL);
    } else if (row->kind == CLI_STREAM) {
        wanted = "stdout or stderr";
        status = strcmp(text, "stdout") == 0 || strcmp(text, "stderr") == 0 ? 0 : -1;
    }
    if (status < 0) {
        return mu_fail(err, MU_E_INVALID, "--%s: '%.60s' is not %s", row->name, text,
                       wanted);
    }
    return 0;
}

struct reader {
    const struct cli_command *command;
    struct cli_arguments *out;
    const char *const *argv;
    int argc, at;
};

/* Store an option. Its value is `text`, or the next argument if `text` is NULL. */
static int
take(struct reader *r, enum cli_option option, const char *text, struct mu_error *err)
{
    const struct cli_option_row *row = cli_option_row(option);
    struct cli_option_value v = {.option = option};
    if (row->value != NULL) {
        /* As with getopt_long(), the next argument is the value even if it begins with a
         * hyphen. */
        if (text == NULL && r->at + 1 < r->argc) {
            text = r->argv[++r->at];
        }
        if (text == NULL) {
            return mu_fail(err, MU_E_INVALID, "--%s needs a value: --%s=%s", row->name,
                           row->name, row->value);
        }
        int status = check_value(row, text, err);
        if (status < 0) {
            return status;
        }
        v.text = text;
    } else if (text != NULL) {
        return mu_fail(err, MU_E_INVALID, "--%s takes no value", row->name);
    }
    MU_VEC_PUSH(&r->out->values, v);
    return 0;
}

static int take_long(struct reader *r, const char *arg, struct mu_error *err)
{
    size_t len = strcspn(arg + 2, "=");
    enum cli_option option = find_long(r->command, arg + 2, len);
    if (option == CLI_OPTION_COUNT) {
        return fail_unknown(r->command, arg, NULL, err);
    }
    return take(r, option, arg[2 + len] == '=' ? arg + 3 + len : NULL, err);
}

/* Letters can be joined, as in -it, and a value can follow the last letter directly, as
 * in -n3 (POSIX, Utility Syntax Guideline 5). */
static int take_letters(struct reader *r, const char *arg, struct mu_error *err)
{
    for (const char *p = arg + 1; *p != '\0'; p++) {
        enum cli_option option = find_letter(r->command, *p);
        if (option == CLI_OPTION_COUNT) {
            return fail_unknown(r->command, arg, p, err);
        }
        bool has_value = cli_option_row(option)->value != NULL;
        int status = take(r, option, has_value && p[1] != '\0' ? p + 1 : NULL, err);
        if (status < 0 || has_value) {
            return status;
        }
    }
    return 0;
}

/* All arguments after the first word belong to the program that the user wants to run.
 * People often put an option of muster directly after that word, where muster would
 * ignore it. So refuse such an option, unless `--` comes before it. Single-letter options
 * are accepted, because many programs use the same letters as muster. */
static int take_program(struct reader *r, struct mu_error *err)
{
    int at = r->at + 1;
    if (at < r->argc && strcmp(r->argv[at], "--") == 0) {
        at++;
    } else if (at < r->argc && strncmp(r->argv[at], "--", 2) == 0) {
        const char *arg = r->argv[at];
        if (find_long(r->command, arg + 2, strcspn(arg + 2, "=")) != CLI_OPTION_COUNT) {
            return mu_fail(err, MU_E_INVALID,
                           "%.60s comes after '%.60s', so the program would get it; put "
                           "it before, or write '%.60s --' if the program needs it",
                           arg, r->argv[r->at], r->argv[r->at]);
        }
    }
    for (; at < r->argc; at++) {
        MU_VEC_PUSH(&r->out->words, r->argv[at]);
    }
    r->at = r->argc;
    return 0;
}

static int check_count(const struct cli_command *command,
                       const struct cli_arguments *a,
                       struct mu_error *err)
{
    /* Do not check the arguments with --help, because the user may not know them yet. */
    if (cli_has(a, CLI_HELP)) {
        return 0;
    }
    if (a->words.count < command->least) {
        return mu_fail(err, MU_E_INVALID, "muster %s needs %s", command->name,
                       command->arguments);
    }
    if (command->most != CLI_ANY_NUMBER && a->words.count > command->most) {
        return mu_fail(err, MU_E_INVALID, "muster %s: '%.60s' is one argument too many%s",
                       command->name, a->words.v[command->most],
                       cli_option_is_in(CLI_SOURCE, command->options)
                           ? "; put -f before each file"
                           : "");
    }
    return 0;
}

int cli_arguments_parse(const struct cli_command *command,
                        int argc,
                        const char *const *argv,
                        struct cli_arguments *out,
                        struct mu_error *err)
{
    struct reader r = {.command = command, .out = out, .argv = argv, .argc = argc};
    bool only_words = false; /* after `--` */
    int status = 0;
    for (; r.at < argc && status == 0; r.at++) {
        const char *arg = argv[r.at];
        /* A single hyphen is an argument: it stands for standard input (POSIX, Utility
         * Syntax Guideline 13). */
        bool is_option = !only_words && arg[0] == '-' && arg[1] != '\0';
        /* POSIX, Utility Syntax Guideline 10: no argument after the first `--` is an
         * option. */
        if (is_option && strcmp(arg, "--") == 0) {
            only_words = true;
        } else if (is_option) {
            status = arg[1] == '-' ? take_long(&r, arg, err) : take_letters(&r, arg, err);
        } else {
            MU_VEC_PUSH(&out->words, arg);
            bool is_all_its_own = only_words && command->first == CLI_PROGRAM;
            status = command->has_program && !is_all_its_own ? take_program(&r, err) : 0;
        }
    }
    return status < 0 ? status : check_count(command, out, err);
}

int cli_arguments_parse_leading(const struct cli_command *command,
                                int argc,
                                const char *const *argv,
                                struct cli_arguments *out,
                                struct mu_error *err)
{
    mu_auto_free char *name = mu_xstrndup(command->name, strcspn(command->name, " "));
    const struct cli_command group = {.name = name, .options = command->leading};
    struct reader r = {.command = &group, .out = out, .argv = argv, .argc = argc};
    for (; r.at < argc && argv[r.at][0] == '-' && argv[r.at][1] != '\0'; r.at++) {
        const char *arg = argv[r.at];
        int status = arg[1] == '-' ? take_long(&r, arg, err) : take_letters(&r, arg, err);
        if (status < 0) {
            return status;
        }
    }
    return r.at;
}

void cli_arguments_release(struct cli_arguments *a)
{
    MU_VEC_RELEASE(&a->words);
    MU_VEC_RELEASE(&a->values);
}

bool cli_has(const struct cli_arguments *a, enum cli_option option)
{
    for (size_t i = 0; i < a->values.count; i++) {
        if (a->values.v[i].option == option) {
            return true;
        }
    }
    return false;
}

const char *cli_value(const struct cli_arguments *a, enum cli_option option)
{
    /* The last value wins, so that people can override an option that a shell alias
     * already sets. */
    const char *text = NULL;
    for (size_t i = 0; i < a->values.count; i++) {
        if (a->values.v[i].option == option) {
            text = a->values.v[i].text;
        }
    }
    return text;
}

uint64_t
cli_count(const struct cli_arguments *a, enum cli_option option, uint64_t if_missing)
{
    const char *text = cli_value(a, option);
    uint64_t count = if_missing;
    return text != NULL && mu_parse_u64(text, &count, NULL) == 0 ? count : if_missing;
}
