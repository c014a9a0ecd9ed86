/* A row of the table of commands (table/). */
#ifndef MU_CLI_COMMAND_H
#define MU_CLI_COMMAND_H

#include <stddef.h>
#include <stdint.h>

#include "cli/option.h"

struct cli_session;

enum { CLI_ANY_NUMBER = UINT8_MAX };

struct cli_command {
    /* In the list of all commands, this heading stands above the row. NULL: none. */
    const char *heading;
    const char *name;      /* with its group: "app create" */
    const char *arguments; /* for the help, such as "FILE|-"; "": none */
    const char *summary;   /* one line without a full stop */
    const char *text;      /* details and examples for the help, or NULL */
    /* CLI_OPTIONS(), without CLI_COMMON. */
    const enum cli_option *options;
    /* The options between the group and the verb, as in `compose -f FILE logs -f`. All
     * commands of a group have the same ones. */
    const enum cli_option *leading;
    uint8_t least, most; /* how many arguments it takes */
    /* The kind of the first argument, and the kind of all further arguments. */
    enum cli_kind first, rest;
    /* The options of muster end at the first argument, because all later arguments belong
     * to a program that the command runs. */
    bool has_program;
    /* The command works on this host's files, and does not use the master that --url
     * names. */
    bool is_local;
    bool fails_with_one; /* also for a wrong command line, as Docker Compose does */
    /* Returns the exit status. It is NULL for `help` and `completion`, which cli.c runs
     * directly. */
    int (*run)(struct cli_session *s);
};

#endif
