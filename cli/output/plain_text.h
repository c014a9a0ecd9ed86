/* Makes text from users safe to print on a terminal, and measures its width.
 *
 * A terminal obeys control characters. A label or a line of output could move the cursor,
 * hide lines, or change the clipboard. So nothing that a master or a task sends reaches a
 * terminal without these functions, except in `muster task exec`.
 */
#ifndef MU_CLI_PLAIN_TEXT_H
#define MU_CLI_PLAIN_TEXT_H

#include <stdbool.h>

#include <muster/buf.h>

/* Append the text as one line. Control characters, invisible characters that change the
 * order of text, and invalid UTF-8 become visible, as in "\n", "\x1b" and "\u202e". */
void cli_plain_append(struct mu_buf *out, const char *s);

/* cli_plain_width() returns the width of a string in terminal columns. cli_plain_fit()
 * returns how many bytes of the string fit into `columns`. The string must come from
 * cli_plain_append(). */
size_t cli_plain_width(const char *s);
size_t cli_plain_fit(const char *s, size_t columns);

/* Filters a stream of output for a terminal. Line breaks, tabs and colours pass. Other
 * control characters become visible. A carriage return becomes a line break, so that a
 * line cannot overwrite another one. A zeroed struct is ready. */
struct cli_filter {
    char held[32]; /* the beginning of a character or of a colour */
    size_t held_len;
    bool after_return; /* the last character was a carriage return */
    bool is_coloured;  /* the text has set a colour that is still in effect */
};

void cli_filter_append(struct cli_filter *f,
                       const char *data,
                       size_t len,
                       struct mu_buf *out);
/* Call this at the end of the stream, to append the bytes that the filter still holds
 * back. It also resets the colour. */
void cli_filter_end(struct cli_filter *f, struct mu_buf *out);

#endif
