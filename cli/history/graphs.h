/* Draws an answer of /muster/stats with block characters. The text is safe for a
 * terminal. These functions do no I/O. */
#ifndef MU_CLI_HISTORY_GRAPHS_H
#define MU_CLI_HISTORY_GRAPHS_H

#include <stdbool.h>
#include <stdint.h>

#include <jansson.h>

#include <muster/buf.h>

/* Write "2026-05-06 07:08:09", in UTC, and return out, which has MU_TIME_TEXT bytes. */
const char *cli_format_moment(int64_t wall_ms, char *out);

/* Append a graph for each series with a measured value, and the releases. `width` is that
 * of the terminal, or 0. Returns false, and appends nothing, if nothing was measured. */
bool cli_graphs_write(const json_t *stats, size_t width, struct mu_buf *out);

#endif
