/* A table of text for people. It collects the cells first, because the widths of the
 * columns depend on all of them. */
#ifndef MU_CLI_TABLE_H
#define MU_CLI_TABLE_H

#include <stdbool.h>

#include <muster/buf.h>

#include "base/vec.h"

enum cli_colour { CLI_PLAIN = 0, CLI_GREEN, CLI_YELLOW, CLI_RED, CLI_DIM, CLI_BOLD };

struct cli_column {
    const char *title;
    bool is_right; /* numbers are aligned at the right */
    /* The text may be cut if the terminal is too narrow. Ids must not be cut, because
     * people copy them. */
    bool can_shrink;
};

struct cli_cell {
    char *text;
    enum cli_colour colour;
};

struct cli_table {
    const struct cli_column *columns;
    size_t column_count;
    MU_VEC(struct cli_cell) cells; /* row after row */
};

void cli_table_init(struct cli_table *t, const struct cli_column *columns, size_t count);
void cli_table_release(struct cli_table *t);
/* Add the next cell. The text is made safe for a terminal. */
void cli_table_add(struct cli_table *t, enum cli_colour colour, const char *text);
void cli_table_addf(struct cli_table *t, enum cli_colour colour, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* Write the table. `width` is the terminal's width, or 0 for no limit. Columns without
 * any text are left out. */
void cli_table_write(const struct cli_table *t,
                     size_t width,
                     bool has_colour,
                     struct mu_buf *out);

/* The sequence that begins a colour, or "" for CLI_PLAIN. "\x1b[0m" ends it. */
const char *cli_colour_code(enum cli_colour colour);

#endif
