/* See table.h. */
#include "cli/output/table.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "cli/output/plain_text.h"

/* No column is cut to less than NARROWEST, because a shorter piece of a text would be
 * useless. */
enum { GAP = 2, COLUMNS_MAX = 16, CELL_MAX = 64 * 1024, NARROWEST = 10 };

void cli_table_init(struct cli_table *t, const struct cli_column *columns, size_t count)
{
    MU_PRE(count > 0 && count <= COLUMNS_MAX);
    *t = (struct cli_table){.columns = columns, .column_count = count};
}

void cli_table_release(struct cli_table *t)
{
    for (size_t i = 0; i < t->cells.count; i++) {
        free(t->cells.v[i].text);
    }
    MU_VEC_RELEASE(&t->cells);
}

void cli_table_add(struct cli_table *t, enum cli_colour colour, const char *text)
{
    struct mu_buf b;
    mu_buf_init(&b, CELL_MAX);
    /* Make the text safe before its width is measured, because a visible "\x1b" takes
     * columns. */
    cli_plain_append(&b, text);
    const struct cli_cell cell = {.text = mu_buf_take(&b), .colour = colour};
    MU_VEC_PUSH(&t->cells, cell);
}

void cli_table_addf(struct cli_table *t, enum cli_colour colour, const char *fmt, ...)
{
    char *text;
    va_list args;
    va_start(args, fmt);
    int len = vasprintf(&text, fmt, args);
    va_end(args);
    /* vasprintf() fails only without memory, and then the process cannot go on. */
    MU_ASSERT(len >= 0);
    cli_table_add(t, colour, text);
    free(text);
}

const char *cli_colour_code(enum cli_colour colour)
{
    static const char *const codes[] = {
        [CLI_PLAIN] = "",       [CLI_GREEN] = "\x1b[32m", [CLI_YELLOW] = "\x1b[33m",
        [CLI_RED] = "\x1b[31m", [CLI_DIM] = "\x1b[2m",    [CLI_BOLD] = "\x1b[1m",
    };
    return codes[colour];
}

/* The width that each column needs. 0: no row has a text in it. */
static void measure(const struct cli_table *t, size_t *widths)
{
    MU_PRE(t->column_count > 0);
    for (size_t c = 0; c < t->column_count; c++) {
        widths[c] = 0;
    }
    for (size_t i = 0; i < t->cells.count; i++) {
        size_t width = cli_plain_width(t->cells.v[i].text);
        size_t *column = &widths[i % t->column_count];
        *column = width > *column ? width : *column;
    }
    for (size_t c = 0; c < t->column_count; c++) {
        /* Titles are ASCII, so each byte takes one column. */
        size_t title = strlen(t->columns[c].title);
        if (widths[c] > 0 && widths[c] < title) {
            widths[c] = title;
        }
    }
}

/* Among the columns that may be cut, make the widest one character narrower. Repeat until
 * the table fits. So short texts stay whole as long as possible. */
static void shrink(const struct cli_table *t, size_t width, size_t *widths)
{
    /* Only columns with text take space. */
    size_t total = 0;
    for (size_t c = 0; c < t->column_count; c++) {
        total += widths[c] > 0 ? widths[c] + GAP : 0;
    }
    total -= total > 0 ? GAP : 0;
    while (total > width) {
        size_t widest = t->column_count;
        for (size_t c = 0; c < t->column_count; c++) {
            if (t->columns[c].can_shrink && widths[c] > NARROWEST &&
                (widest == t->column_count || widths[c] > widths[widest])) {
                widest = c;
            }
        }
        if (widest == t->column_count) {
            return; /* the terminal breaks the lines */
        }
        widths[widest]--;
        total--;
    }
}

static void put_blanks(struct mu_buf *out, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        (void)mu_buf_putc(out, ' ');
    }
}

/* Write one cell. No blanks follow the last cell of a row. */
static void put_cell(const char *text,
                     const char *colour,
                     size_t width,
                     bool is_right,
                     bool is_last,
                     struct mu_buf *out)
{
    size_t own = cli_plain_width(text);
    bool is_cut = own > width;
    /* The ellipsis takes one column. */
    size_t len = is_cut ? cli_plain_fit(text, width - 1) : strlen(text);
    size_t blanks = is_cut ? 0 : width - own;
    put_blanks(out, is_right ? blanks : 0);
    (void)mu_buf_puts(out, colour);
    (void)mu_buf_append(out, text, len);
    (void)mu_buf_puts(out, is_cut ? "\u2026" : "");
    (void)mu_buf_puts(out, colour[0] != '\0' ? "\x1b[0m" : "");
    put_blanks(out, is_last ? 0 : (is_right ? 0 : blanks) + GAP);
}

void cli_table_write(const struct cli_table *t,
                     size_t width,
                     bool has_colour,
                     struct mu_buf *out)
{
    MU_PRE(t->column_count > 0);
    size_t widths[COLUMNS_MAX];
    measure(t, widths);
    if (width > 0) {
        shrink(t, width, widths);
    }
    /* Columns without text are left out, so the last printed column need not be the
     * table's last column. */
    size_t last = 0;
    for (size_t c = 0; c < t->column_count; c++) {
        last = widths[c] > 0 ? c : last;
    }
    for (size_t c = 0; c < t->column_count; c++) {
        if (widths[c] > 0) {
            put_cell(t->columns[c].title, has_colour ? cli_colour_code(CLI_DIM) : "",
                     widths[c], t->columns[c].is_right, c == last, out);
        }
    }
    (void)mu_buf_putc(out, '\n');
    for (size_t i = 0; i < t->cells.count; i++) {
        size_t c = i % t->column_count;
        const struct cli_cell *cell = &t->cells.v[i];
        if (widths[c] > 0) {
            put_cell(cell->text, has_colour ? cli_colour_code(cell->colour) : "",
                     widths[c], t->columns[c].is_right, c == last, out);
        }
        if (c + 1 == t->column_count) {
            (void)mu_buf_putc(out, '\n');
        }
    }
}
