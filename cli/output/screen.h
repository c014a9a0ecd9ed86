/* Standard output and standard error: whether each is a terminal, its width, colours, and
 * a status line that is rewritten in place. */
#ifndef MU_CLI_SCREEN_H
#define MU_CLI_SCREEN_H

#include <stdbool.h>

#include <muster/buf.h>

struct cli_screen {
    int fd;
    bool is_terminal, has_colour;
    size_t width; /* of the terminal; 0: no limit */
    size_t lines; /* of the status that is shown now */
};

/* Find out whether `fd` is a terminal. Colours are off if NO_COLOR has a value
 * (no-color.org) or the terminal is "dumb". */
void cli_screen_open(struct cli_screen *s, int fd);
/* Write everything. Returns false if the reader is gone or the disk is full. */
bool cli_screen_write(struct cli_screen *s, const char *data, size_t len);
/* Show `text` as the status, in place of the previous status. The text is cut at the
 * terminal's width, and must be safe for a terminal. "" removes the status. Only for
 * terminals. */
void cli_screen_status(struct cli_screen *s, const char *text);

#endif
