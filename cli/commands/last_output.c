/* See last_output.h. */
#include "cli/commands/last_output.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/connection/api.h"
#include "cli/connection/client.h"
#include "cli/session.h"

enum {
    LINES = 5,
    /* Wait only briefly: the agent may be unreachable, and this output is optional. */
    PATIENCE_MS = 3000
};

void cli_say_last_output(struct cli_session *s, const char *task)
{
    /* Most programs write to stderr why they end. stdout is only read if stderr is empty.
     */
    static const char *const streams[] = {"stderr", "stdout"};
    mu_auto_free char *id = cli_encode(task);
    bool has_text = false;
    cli_client_set_patience(s->client, PATIENCE_MS);
    for (size_t i = 0; i < MU_COUNT_OF(streams) && !has_text; i++) {
        mu_auto_free char *path = mu_xasprintf(
            "/muster/tasks/%s/output?stream=%s&tail=%d", id, streams[i], LINES);
        struct cli_answer answer = {0};
        struct mu_error err;
        /* cli_ask() would print an error, but the user has not asked for this output. */
        int status = cli_client_call(s->client, "GET", path, NULL, &answer, &err);
        has_text = status == 0 && answer.status == 200 && answer.body.len > 0;
        const char *line = has_text ? mu_buf_str(&answer.body) : "";
        if (has_text) {
            cli_say(s, "The end of its %s:", streams[i]);
        }
        /* Print each line by itself, because cli_say() shows a line break as "\n". */
        while (*line != '\0') {
            size_t len = strcspn(line, "\n");
            cli_say(s, "  %.*s", (int)len, line);
            line += len + (line[len] == '\n');
        }
        mu_buf_release(&answer.body);
    }
}
