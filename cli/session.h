/* The state of one run of a user's command: its arguments, the connection, the screen.
 * The functions print for people, and make all text safe for a terminal. */
#ifndef MU_CLI_SESSION_H
#define MU_CLI_SESSION_H

#include <stdbool.h>

#include <jansson.h>

#include <muster/buf.h>

#include "cli/arguments.h"
#include "cli/connection/interrupt.h"
#include "cli/output/table.h"

struct cli_client;
struct cmp_wishes;

/* Standard output and standard error: whether each is a terminal, its width, colours, and
 * a status line that is rewritten in place. */
struct cli_screen {
    int fd;
    bool is_terminal, has_colour;
    size_t width;       /* of the terminal; 0: no limit */
    size_t lines;       /* of the status that is shown now */
    bool has_no_reader; /* a write has failed with EPIPE */
};

/* Find out whether `fd` is a terminal. Colours are off if NO_COLOR has a value
 * (no-color.org) or the terminal is "dumb". */
void cli_screen_open(struct cli_screen *s, int fd);
/* Write everything. Returns false if the reader is gone or the disk is full. */
bool cli_screen_write(struct cli_screen *s, const char *data, size_t len);
/* Show `text` as the status, in place of the previous status. The text is wrapped at the
 * terminal's width, and must be safe for a terminal. "" removes the status. Only for
 * terminals. */
void cli_screen_status(struct cli_screen *s, const char *text);

/* What the running command does with the definitions that it reads. */
enum cli_mode {
    CLI_MODE_READ,    /* it only looks at them */
    CLI_MODE_COMPARE, /* it shows what a deploy would change, so guards only warn */
    CLI_MODE_DEPLOY,
};

struct cli_session {
    const struct cli_command *command;
    enum cli_mode mode;
    struct cli_arguments args;
    struct cli_client *client;
    const char *url_source; /* "--url" or "MUSTER_URL"; NULL: the default address */
    char *token;            /* from MUSTER_TOKEN, or NULL */
    char *profile_key;      /* says which profile cli_connect() has read */
    struct cli_interrupt interrupt;
    struct cli_screen out, err;
    const struct cmp_wishes *wishes; /* only for `muster compose` */
    /* Also only for `muster compose`: the project's group, such as "/shop", and the app
     * ids by service name. The ids are NULL if the command has not read the files. */
    const char *project;
    json_t *service_ids;
    bool is_verbose;  /* `muster compose` with --verbose */
    bool skips_watch; /* the wait for a deployment ends when its new version serves */
    bool has_moved_masters; /* the command has changed their addresses for clients */
    bool left_watch;        /* such a wait has ended before the deployment */
    bool is_brief;          /* `compose up` without --verbose */
    bool has_more_steps;    /* the caller says "done" itself, after its last wait */
    bool wants_json;
    bool has_compose;    /* the command has read Compose files */
    bool lacks_route;    /* the master does not serve the path of the last request */
    bool is_output_lost; /* standard output could not be written */
    /* The next cli_refuse_unknown_app() prints nothing, and only clears this. */
    bool may_mean_project;
    /* While a change may start over, these sets have the lines of this attempt and of the
     * earlier ones. The latter are not printed again. NULL: all lines are printed. */
    json_t *attempt_lines, *earlier_lines;
};

/* Each of these functions prints one line. cli_error() and cli_hint() write to standard
 * error, and cli_say() to standard output. */
void cli_error(struct cli_session *s, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
void cli_hint(struct cli_session *s, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
void cli_say(struct cli_session *s, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* As cli_hint(), but silent with `is_brief`. */
void cli_detail(struct cli_session *s, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
/* Print the last line of a successful change, unless `has_more_steps` is set. */
void cli_say_done(struct cli_session *s, bool has_changed);

/* These functions write to standard output. cli_print_json() and cli_print_table() also
 * release the JSON value or the table. */
void cli_write(struct cli_session *s, const char *data, size_t len);
void cli_print_json(struct cli_session *s, json_t *json);
void cli_print_table(struct cli_session *s, struct cli_table *t);

/* Ask a question that is answered with y or n. If standard input or standard error is not
 * a terminal, print a hint about --yes, and return false. */
bool cli_confirm(struct cli_session *s, const char *question);
/* The same, but true if standard input is not a terminal. This is only for a command
 * whose own words state the effect, such as `volume delete`. */
bool cli_confirm_if_interactive(struct cli_session *s, const char *question);

#endif
