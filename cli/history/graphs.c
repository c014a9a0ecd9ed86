/* See graphs.h. */
#include "cli/history/graphs.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#include <muster/time.h>

#include "cli/fields.h"
#include "cli/output/amounts.h"
#include "cli/output/plain_text.h"

enum {
    ROWS = 3,
    LISTED_RELEASES = 8,
    EIGHTHS = 8,
    LEAST_COLUMNS = 36,
    USUAL_COLUMNS = 72,
    MOST_COLUMNS = 120
};

static const struct graph_kind {
    const char *name, *title, *unit; /* no unit: MiB */
} graph_kinds[] = {
    {"requests", "Requests", "a second"},
    {"errors", "Errors", "a second"},
    {"slow", "Slow responses", "a second"},
    {"cpus", "CPU", "cores"},
    {"mem", "Memory", NULL},
};

const char *cli_format_moment(int64_t wall_ms, char *out)
{
    mu_time_format(wall_ms, out);
    out[strlen("2026-05-06")] = ' ';
    out[strlen("2026-05-06 07:08:09")] = '\0';
    return out;
}

/* The highest of the points in a column, so that a short burst of errors stays visible in
 * a month. Negative if none of them was measured. */
static double column_peak(const json_t *points, size_t column, size_t columns)
{
    size_t count = json_array_size(points), i = column * count / columns;
    double peak = -1;
    do {
        const json_t *point = json_array_get(points, i);
        peak = json_is_number(point) ? fmax(peak, json_number_value(point)) : peak;
    } while (++i < (column + 1) * count / columns);
    return peak;
}

static void
write_bars(const json_t *points, double top, size_t columns, struct mu_buf *out)
{
    static const char *const bars[] = {" ", "▁", "▂", "▃", "▄", "▅", "▆", "▇", "█"};
    for (int row = top > 0 ? ROWS - 1 : 0; row >= 0; row--) {
        for (size_t column = 0; column < columns; column++) {
            double value = column_peak(points, column, columns);
            const char *cell = row > 0 ? " " : value < 0 ? "·" : "_";
            if (value > 0) {
                double height = ceil(value / top * ROWS * EIGHTHS) - row * EIGHTHS;
                cell = bars[(int)fmin(fmax(height, 0), EIGHTHS)];
            }
            mu_buf_puts(out, cell);
        }
        mu_buf_puts(out, "\n");
    }
}

static void write_title(const struct graph_kind *kind,
                        double top,
                        const json_t *total,
                        struct mu_buf *out)
{
    char size[CLI_AMOUNT_TEXT];
    mu_buf_printf(out, "%s: ", kind->title);
    if (json_is_number(total)) {
        mu_buf_printf(out, "%.0f in all, ", json_number_value(total));
    }
    if (kind->unit == NULL) {
        mu_buf_printf(out, "at most %s\n", cli_format_bytes(top * 1024 * 1024, size));
    } else {
        mu_buf_printf(out, top < 10 ? "at most %.2g %s\n" : "at most %.0f %s\n", top,
                      kind->unit);
    }
}

/* `marks` is zeroed, and has room for the columns and a NUL. */
static void
mark_releases(const json_t *stats, double span_ms, size_t columns, char *marks)
{
    size_t i;
    const json_t *release;
    json_array_foreach (json_object_get(stats, "releases"), i, release) {
        double part =
            (cli_number(release, "at_ms") - cli_number(stats, "from_ms")) / span_ms;
        size_t column =
            (size_t)fmin(fmax(part * (double)columns, 0), (double)columns - 1);
        for (size_t k = strlen(marks); k < column; k++) {
            marks[k] = ' ';
        }
        if (marks[column] != 'x') {
            marks[column] = json_is_true(json_object_get(release, "failed")) ? 'x' : '^';
        }
    }
}

static void list_releases(const json_t *stats, struct mu_buf *out)
{
    const json_t *releases = json_object_get(stats, "releases");
    size_t count = json_array_size(releases);
    /* A long list would push the graphs off the screen. */
    size_t first = count > LISTED_RELEASES ? count - LISTED_RELEASES : 0;
    if (first > 0) {
        mu_buf_puts(out, "'muster history' lists the releases before these:\n");
    }
    for (size_t i = first; i < count; i++) {
        const json_t *release = json_array_get(releases, i);
        char at[MU_TIME_TEXT];
        bool has_failed = json_is_true(json_object_get(release, "failed"));
        mu_buf_printf(out, "%c %s  ", has_failed ? 'x' : '^',
                      cli_format_moment(cli_integer(release, "at_ms"), at));
        cli_plain_append(out, cli_text(release, "app"));
        mu_buf_printf(out, ", version %lld%s", (long long)cli_integer(release, "number"),
                      cli_is(release, "user", "") ? "" : ", by ");
        cli_plain_append(out, cli_text(release, "user"));
        mu_buf_puts(out, has_failed ? ", failed\n" : "\n");
    }
}

bool cli_graphs_write(const json_t *stats, size_t width, struct mu_buf *out)
{
    const json_t *series = json_object_get(stats, "series");
    size_t columns =
        width == 0 ? USUAL_COLUMNS
                   : (size_t)fmin(fmax((double)width - 1, LEAST_COLUMNS), MOST_COLUMNS);
    double span_ms = cli_number(stats, "step_ms") *
                     (double)json_array_size(json_object_get(series, "cpus"));
    char marks[MOST_COLUMNS + 1] = "", from[MU_TIME_TEXT];
    mark_releases(stats, fmax(span_ms, 1), columns, marks);
    size_t len_before = out->len;
    for (size_t i = 0; i < sizeof(graph_kinds) / sizeof(graph_kinds[0]); i++) {
        const struct graph_kind *kind = &graph_kinds[i];
        const json_t *points = json_object_get(series, kind->name);
        double top = column_peak(points, 0, 1);
        if (top >= 0) {
            write_title(kind, top,
                        json_object_get(json_object_get(stats, "totals"), kind->name),
                        out);
            write_bars(points, top, columns, out);
            mu_buf_printf(out, "%s\n", marks);
        }
    }
    if (out->len == len_before) {
        return false;
    }
    cli_format_moment(cli_integer(stats, "from_ms"), from);
    mu_buf_printf(out, "%s UTC%*s\n\n· not measured   _ zero\n", from,
                  (int)(columns - strlen(from) - strlen(" UTC")), "now");
    list_releases(stats, out);
    return true;
}
