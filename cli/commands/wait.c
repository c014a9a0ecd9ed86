/* See wait.h. */
#include "cli/commands/wait.h"

#include <muster/time.h>

#include "base/check.h"
#include "cli/exit_status.h"
#include "cli/output/status_line.h"
#include "cli/session.h"
#include "system/clock.h"

enum {
    /* The pause between two polls doubles from the first value to the second. A native
     * task starts in milliseconds, so the first pause is short. A long change needs few
     * polls. */
    FIRST_PAUSE_MS = 30,
    LONGEST_PAUSE_MS = 500,
    /* A failover takes seconds at most. After this time without an answer, give up. */
    PATIENCE_MS = 60000
};

static uint64_t timeout_of(const struct cli_session *s)
{
    uint64_t timeout_ms = MU_NEVER_MS;
    const char *timeout = cli_value(&s->args, CLI_TIMEOUT);
    if (timeout != NULL) {
        int status = mu_duration_parse(timeout, &timeout_ms, NULL);
        MU_ASSERT(status == 0); /* the parser of the arguments has checked it */
    }
    return timeout_ms;
}

int cli_wait(struct cli_status_line *line, int (*look)(void *arg), void *arg)
{
    uint64_t timeout_ms = timeout_of(line->s);
    uint64_t answered_ms = line->began_ms;
    uint64_t pause_ms = FIRST_PAUSE_MS;
    for (;;) {
        int result = look(arg);
        uint64_t now_ms = rt_clock_now_ms();
        if (result >= 0) {
            return result;
        }
        if (result != CLI_LOOK_NO_ANSWER) {
            answered_ms = now_ms;
        } else if (now_ms - answered_ms > PATIENCE_MS) {
            return CLI_UNREACHABLE;
        } else {
            cli_status_line_show(line, "No master answers. Trying again.");
        }
        uint64_t spent_ms = now_ms - line->began_ms;
        if (spent_ms >= timeout_ms) {
            return CLI_TIMED_OUT;
        }
        uint64_t rest_ms = timeout_ms - spent_ms;
        if (cli_interrupt_wait(&line->s->interrupt,
                               rest_ms < pause_ms ? rest_ms : pause_ms)) {
            return CLI_INTERRUPTED;
        }
        pause_ms = pause_ms * 2 < LONGEST_PAUSE_MS ? pause_ms * 2 : LONGEST_PAUSE_MS;
    }
}
