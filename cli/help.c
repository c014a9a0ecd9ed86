/* See help.h. In the texts of table/, lines that begin with a blank are
 * examples, and keep their form. All other lines are wrapped. */
#include "cli/help.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "cli/command_table.h"
#include "cli/option_help.h"

enum { WIDTH = 80, OPTION_INDENT = 26, COMMAND_WIDTH = 21 };

/* Append a text with line breaks between words. The caller has already filled the first
 * line up to the column `indent`. Wrapped lines are indented to the same column. Lines
 * that begin with a blank are examples and stay as they are. */
static void wrap(struct mu_buf *out, const char *text, size_t indent)
{
    size_t column = indent;
    while (*text != '\0') {
        if (*text == '\n') {
            (void)mu_buf_putc(out, '\n');
            text++;
            column = 0;
            if (*text == ' ') {
                size_t len = strcspn(text, "\n");
                (void)mu_buf_append(out, text, len);
                text += len;
            }
            continue;
        }
        /* Words longer than a line, such as URLs, stay whole. */
        size_t len = strcspn(text, " \n");
        if (column > indent && column + 1 + len > WIDTH) {
            (void)mu_buf_printf(out, "\n%*s", (int)indent, "");
            column = indent;
        } else if (column > indent) {
            (void)mu_buf_putc(out, ' ');
            column++;
        }
        (void)mu_buf_append(out, text, len);
        column += len;
        text += len;
        text += *text == ' ';
    }
    (void)mu_buf_putc(out, '\n');
}

static bool is_in_group(const struct cli_command *c, const char *group)
{
    size_t len = strlen(group);
    return strncmp(c->name, group, len) == 0 && c->name[len] == ' ';
}

static void put_summary(const struct cli_command *c, struct mu_buf *out)
{
    (void)mu_buf_printf(out, "  %-*s", COMMAND_WIDTH - 2, c->name);
    if (strlen(c->name) >= COMMAND_WIDTH - 2) {
        (void)mu_buf_printf(out, "\n%*s", COMMAND_WIDTH, "");
    }
    wrap(out, c->summary, COMMAND_WIDTH);
}

/* Append either the Compose commands with their heading, or all others. */
static void put_areas(bool wants_compose, struct mu_buf *out)
{
    for (const struct cli_command *c = cli_command_first(); c != NULL;
         c = cli_command_next(c)) {
        if (is_in_group(c, "compose") != wants_compose) {
            continue;
        }
        if (c->heading != NULL) {
            (void)mu_buf_printf(out, "\n%s:\n", c->heading);
        }
        put_summary(c, out);
    }
}

void cli_help_list(const char *group, struct mu_buf *out)
{
    if (group[0] == '\0') {
        put_areas(true, out);
        put_areas(false, out);
        return;
    }
    for (const struct cli_command *c = cli_command_first(); c != NULL;
         c = cli_command_next(c)) {
        if (is_in_group(c, group)) {
            put_summary(c, out);
        }
    }
}

static const char usage_line[] = "Usage: muster COMMAND [OPTION...] [ARGUMENT...]\n";

static const char other_words[] =
    "'host' is an alias of 'node', also as an option. 'delete' and 'remove' are "
    "interchangeable, and so are 'create' and 'add'.";

void cli_help_everyday(struct mu_buf *out)
{
    (void)mu_buf_puts(out, "Muster runs Compose projects on your servers: "
                           "muster compose up -d\n");
    (void)mu_buf_puts(out, usage_line);
    (void)mu_buf_puts(
        out,
        "\n"
        "Run a Compose project:\n"
        "  compose up|down|diff        deploy it, stop it, or preview a change\n"
        "  compose ps|logs|why         inspect services, and see why one does not run\n"
        "  compose exec|run            run a command in a container\n"
        "  compose releases|rollback   list the releases, or return to one\n"
        "  compose variables           store passwords and settings in the cluster\n"
        "  compose backup|restore      back up volumes, or restore them\n"
        "Operate the cluster:\n"
        "  status, history             show problems, and who changed what\n"
        "  node list|drain, upgrade    manage hosts, or install a new version on them\n"
        "Create a cluster:\n"
        "  setup, local                set up servers over ssh, or try Muster locally\n"
        "  login, user add             sign in, or invite a user\n"
        "  https enable, alert add     get certificates, and be told of problems\n"
        "  backup target               choose where backups are stored\n"
        "Marathon apps and jobs:\n"
        "  apply, app list, job run    deploy definition files, list apps, run a job\n\n"
        "All commands: muster help all        One command: muster help compose up\n"
        "Daemon flags: muster master --help, muster agent --help\n");
}

void cli_help_all(struct mu_buf *out)
{
    (void)mu_buf_puts(out, usage_line);
    cli_help_list("", out);
    (void)mu_buf_putc(out, '\n');
    wrap(out, other_words, 0);
    (void)mu_buf_puts(
        out, "For the options of a command: muster help COMMAND\n"
             "Daemons and their tools: muster local|master|agent|scheduler|log --help\n");
}

/* "list the apps" becomes "List the apps." The caller frees it. */
static char *make_sentence(const char *summary)
{
    char *text = mu_xasprintf("%s.", summary);
    if (text[0] >= 'a' && text[0] <= 'z') {
        text[0] = (char)(text[0] - 'a' + 'A');
    }
    return text;
}

static void put_option(const struct cli_option_row *row, struct mu_buf *out)
{
    char name[64];
    char letter[] = {'-', row->letter, ',', ' ', '\0'};
    /* Options without a letter get blanks instead, so that all long names begin in one
     * column. */
    int len = snprintf(
        name, sizeof(name), "  %s--%s%s%s", row->letter != 0 ? letter : "    ", row->name,
        row->value != NULL ? "=" : "", row->value != NULL ? row->value : "");
    /* A name that is too long gets a line of its own, and the help text begins on the
     * next line. */
    (void)mu_buf_printf(out, "%-*s", OPTION_INDENT, name);
    if (len >= OPTION_INDENT) {
        (void)mu_buf_printf(out, "\n%*s", OPTION_INDENT, "");
    }
    wrap(out, row->help, OPTION_INDENT);
}

/* The options keep the order of the set, which begins with the common ones. Returns
 * whether the set has guards, which are left out. */
static bool put_options(const struct cli_command *command,
                        const enum cli_option *set,
                        struct mu_buf *out)
{
    bool has_guards = false;
    for (const enum cli_option *o = set; o != NULL && *o != CLI_OPTION_COUNT; o++) {
        if (cli_option_is_guard(*o)) {
            has_guards = true;
        } else {
            const struct cli_option_row row = cli_option_row_for(command, *o);
            put_option(&row, out);
        }
    }
    return has_guards;
}

void cli_help_guards(struct mu_buf *out)
{
    wrap(out,
         "A guard refuses a risky change. Its error names the option that skips only "
         "that guard. --force skips several guards, but none that protects data.",
         0);
    (void)mu_buf_puts(out, "\nOptions that skip one guard:\n");
    for (enum cli_option o = 0; o < CLI_OPTION_COUNT; o++) {
        if (cli_option_is_guard(o)) {
            put_option(cli_option_row(o), out);
        }
    }
}

void cli_help_leading(const struct cli_command *command, struct mu_buf *out)
{
    if (command->leading == NULL) {
        return;
    }
    (void)mu_buf_printf(out, "\nOptions directly after '%.*s':\n",
                        (int)strcspn(command->name, " "), command->name);
    for (const enum cli_option *o = command->leading; *o != CLI_OPTION_COUNT; o++) {
        put_option(cli_option_row(*o), out);
    }
}

void cli_help_command(const struct cli_command *command, struct mu_buf *out)
{
    (void)mu_buf_printf(out, "Usage: muster %s [OPTION...]%s%s\n\n", command->name,
                        command->arguments[0] != '\0' ? " " : "", command->arguments);
    mu_auto_free char *sentence = make_sentence(command->summary);
    wrap(out, sentence, 0);
    if (command->text != NULL) {
        (void)mu_buf_putc(out, '\n');
        wrap(out, command->text, 0);
    }
    (void)mu_buf_puts(out, "\nOptions:\n");
    bool has_guards = put_options(command, command->options, out);
    (void)put_options(command, CLI_OPTIONS(CLI_COMMON), out); /* none is a guard */
    if (has_guards) {
        (void)mu_buf_puts(out,
                          "\nFor the options that skip a guard: muster help guards\n");
    }
    cli_help_leading(command, out);
}

/* ---- manual page ---- */

/* Append text as troff. Hyphens and apostrophes are escaped, because troff prints them as
 * typographic characters, and people could not copy options and commands. A dot at the
 * beginning of a line is escaped too, because troff would read that line as a command
 * (groff(7)). */
static void put_troff(struct mu_buf *out, const char *text)
{
    for (bool is_start = true; *text != '\0'; text++) {
        if (*text == '-') {
            (void)mu_buf_puts(out, "\\-");
        } else if (*text == '\\') {
            (void)mu_buf_puts(out, "\\e");
        } else if (*text == '\'') {
            (void)mu_buf_puts(out, "\\(aq");
        } else if (*text == '.' && is_start) {
            (void)mu_buf_puts(out, "\\&.");
        } else {
            (void)mu_buf_putc(out, *text);
        }
        is_start = *text == '\n';
    }
}

/* Append paragraphs and examples as troff. The lines of an example begin with two blanks.
 * Between .nf and .fi, troff keeps the line breaks. */
static void put_troff_text(struct mu_buf *out, const char *text)
{
    bool in_example = false;
    while (*text != '\0') {
        size_t len = strcspn(text, "\n");
        mu_auto_free char *line = mu_xstrndup(text, len);
        bool is_example = strncmp(line, "  ", 2) == 0;
        if (is_example != in_example) {
            (void)mu_buf_puts(out, is_example ? ".nf\n" : ".fi\n");
            in_example = is_example;
        }
        if (len == 0) {
            (void)mu_buf_puts(out, ".sp\n");
        } else {
            put_troff(out, line);
            (void)mu_buf_putc(out, '\n');
        }
        text += len + (text[len] == '\n');
    }
    if (in_example) {
        (void)mu_buf_puts(out, ".fi\n");
    }
}

static void put_troff_option(struct mu_buf *out, const struct cli_option_row *row)
{
    (void)mu_buf_puts(out, ".TP\n.B ");
    if (row->letter != 0) {
        (void)mu_buf_printf(out, "\\-%c, ", row->letter);
    }
    (void)mu_buf_puts(out, "\\-\\-");
    put_troff(out, row->name);
    if (row->value != NULL) {
        (void)mu_buf_putc(out, '=');
        put_troff(out, row->value);
    }
    (void)mu_buf_putc(out, '\n');
    put_troff(out, row->help);
    (void)mu_buf_putc(out, '\n');
}

static void
put_troff_names(struct mu_buf *out, const char *title, const enum cli_option *options)
{
    const char *separator = title;
    for (enum cli_option o = 0; o < CLI_OPTION_COUNT; o++) {
        if (cli_option_is_in(o, options)) {
            (void)mu_buf_puts(out, separator);
            (void)mu_buf_puts(out, "\\-\\-");
            put_troff(out, cli_option_row(o)->name);
            separator = ", ";
        }
    }
    /* The separator is a comma if there was at least one option. */
    (void)mu_buf_puts(out, separator[0] == ',' ? ".\n" : "");
}

static void put_troff_command(struct mu_buf *out, const struct cli_command *c)
{
    (void)mu_buf_printf(out, ".TP\n.B muster %s ", c->name);
    put_troff(out, c->arguments);
    (void)mu_buf_putc(out, '\n');
    mu_auto_free char *sentence = make_sentence(c->summary);
    put_troff(out, sentence);
    (void)mu_buf_putc(out, '\n');
    if (c->text != NULL) {
        (void)mu_buf_puts(out, ".sp\n");
        put_troff_text(out, c->text);
    }
    /* All commands have the common options, so only the section OPTIONS lists them. */
    put_troff_names(out, ".br\nOptions: ", c->options);
    put_troff_names(out, ".br\nBefore the verb: ", c->leading);
    for (enum cli_option o = 0; o < CLI_OPTION_COUNT; o++) {
        const struct cli_option_row row = cli_option_row_for(c, o);
        if (cli_option_is_in(o, c->options) && row.help != cli_option_row(o)->help) {
            (void)mu_buf_puts(out, ".RS\n");
            put_troff_option(out, &row);
            (void)mu_buf_puts(out, ".RE\n");
        }
    }
}

static const char manual_head[] =
    ".SH NAME\nmuster \\- deploy and inspect apps on a cluster\n"
    ".SH SYNOPSIS\n.B muster\n.I COMMAND\n.RI [ OPTION... ] \" \" [ ARGUMENT... ]\n"
    ".SH DESCRIPTION\n"
    "These commands talk to the masters of a cluster. "
    "muster(8) describes the commands that\n"
    "run masters and agents.\n"
    ".SH COMMANDS\n";

static const char manual_tail[] =
    ".SH EXIT STATUS\n"
    ".TP\n.B 0\nThe command succeeded, including any deployment.\n"
    ".TP\n.B 1\nA master has refused the request, or the deployment did not succeed.\n"
    ".TP\n.B 2\nThe command line is invalid.\n"
    ".TP\n.B 3\nNo master responds, or there is no leader.\n"
    ".TP\n.B 4\nThe app, job, task, node or deployment does not exist.\n"
    ".TP\n.B 5\nThe app exists already, has changed since the diff, or a running "
    "deployment blocks "
    "the change.\n"
    ".TP\n.B 6\nThe \\-\\-timeout has expired. The deployment continues.\n"
    ".TP\n.B 7\nmuster diff has found changes, network check has found a connection "
    "problem, or "
    "network why has found that access is denied.\n"
    ".TP\n.B 125\nmuster task exec, job run or job start could not run the command. "
    "Otherwise their "
    "status is the command\\(aqs.\n"
    ".TP\n.B 130\nYou pressed Ctrl\\-C. A running deployment continues.\n"
    ".SH ENVIRONMENT\n"
    ".TP\n.B MUSTER_URL\nThe address of a master, or several separated by commas. If one "
    "does not\n"
    "respond, the next one is tried. Example: http://m1:8080,http://m2:8080\n"
    ".TP\n.B NO_COLOR\nDisables colours if it is not empty.\n"
    ".SH SEE ALSO\nmuster(8)\n";

void cli_help_manual(struct mu_buf *out)
{
    /* The date is empty, so the page is the same in each build of a version. */
    (void)mu_buf_printf(out, ".TH MUSTER 1 \"\" \"muster %s\" \"\"\n%s", MUSTER_VERSION,
                        manual_head);
    put_troff_text(out, other_words);
    for (const struct cli_command *c = cli_command_first(); c != NULL;
         c = cli_command_next(c)) {
        if (c->heading != NULL) {
            (void)mu_buf_puts(out, ".SS ");
            put_troff_text(out, c->heading);
        }
        put_troff_command(out, c);
    }
    (void)mu_buf_puts(out, ".SH OPTIONS\n");
    for (enum cli_option o = 0; o < CLI_OPTION_COUNT; o++) {
        put_troff_option(out, cli_option_row(o));
    }
    (void)mu_buf_puts(out, manual_tail);
}
