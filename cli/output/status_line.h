/* Says what a command waits for. On a terminal, the text is rewritten in place. In a file
 * or pipe, it is printed now and then, when it has changed. */
#ifndef MU_CLI_STATUS_LINE_H
#define MU_CLI_STATUS_LINE_H

#include <stdint.h>

struct cli_session;

struct cli_status_line {
    struct cli_session *s;
    const char *goes_on; /* what Ctrl-C does not stop: "The deployment", or NULL */
    uint64_t began_ms, printed_ms;
    char *printed; /* the last text that went to a file or pipe */
};

void cli_status_line_begin(struct cli_status_line *l,
                           struct cli_session *s,
                           const char *goes_on);
/* The text may have several lines, with '\n' between them. */
void cli_status_line_show(struct cli_status_line *l, const char *text);
/* Remove the text from the terminal, so that the result takes its place. */
void cli_status_line_clear(const struct cli_status_line *l);
void cli_status_line_release(struct cli_status_line *l);

#endif
