/* See exec_probe.h. */
#include "agent/driver/probe/exec_probe.h"

#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "base/alloc.h"
#include "base/utf8.h"

#define LINE_MAX_LEN 200u

struct exec_probe {
    const struct mu_containerizer_ops *ops;
    struct mu_exec *exec;
    void (*ended)(void *arg, const struct mu_probe_outcome *outcome);
    void *arg;
    /* The last line that was not blank, and the line that is being written. */
    char last[LINE_MAX_LEN + 1], line[LINE_MAX_LEN + 1];
    size_t line_len;
};

static void end_line(struct exec_probe *p)
{
    /* A long line may have been cut in the middle of a character. */
    size_t len = mu_utf8_whole(p->line, p->line_len);
    while (len > 0 && (p->line[len - 1] == ' ' || p->line[len - 1] == '\r')) {
        len--;
    }
    p->line[len] = '\0';
    /* Skip empty lines. Many programs print one after the line that says why they have
     * failed. */
    if (len > 0) {
        memcpy(p->last, p->line, len + 1);
    }
    p->line_len = 0;
}

/* Use both stdout and stderr, because programs report the reason of a failure on either
 * of them. */
static void on_output(void *arg, int fd, const char *data, size_t len)
{
    struct exec_probe *p = arg;
    (void)fd;
    for (size_t i = 0; i < len; i++) {
        unsigned char c = (unsigned char)data[i];
        if (c == '\n') {
            end_line(p);
        } else if (p->line_len < LINE_MAX_LEN) {
            /* Replace control characters, because they could disturb the terminal of a
             * user who reads this line. */
            p->line[p->line_len++] = c < ' ' || c == 0x7f ? ' ' : data[i];
        }
    }
}

static void on_ended(void *arg, const struct mu_exec_exit *how)
{
    struct exec_probe *p = arg;
    end_line(p);
    /* Most programs say in their last line why they fail. */
    struct mu_probe_outcome o = {.end = MU_PROBE_ANSWERED,
                                 .text = p->last[0] != '\0' ? p->last : how->message};
    if (how->engine_failed) {
        /* The container engine has a problem, which says nothing about the health of the
         * task. */
        o.end = MU_PROBE_NOT_MADE;
        o.text = how->message;
    } else if (how->timed_out) {
        o.end = MU_PROBE_TIMED_OUT;
    } else if (!how->has_status) {
        o.end = MU_PROBE_FAILED;
        o.text = how->message;
    } else { /* like the exit status $? of a shell */
        o.status = WIFEXITED(how->wait_status) ? WEXITSTATUS(how->wait_status)
                                               : 128 + WTERMSIG(how->wait_status);
    }
    p->ended(p->arg, &o);
    free(p);
}

static const struct mu_exec_events events = {.output = on_output, .ended = on_ended};

int exec_probe_start(const struct agent_containerizer *by,
                     const struct mu_probe *what,
                     void (*ended)(void *arg, const struct mu_probe_outcome *outcome),
                     void *arg,
                     struct exec_probe **out,
                     struct mu_error *err)
{
    /* Plugins of ABI 0.1 have a shorter table, without exec. */
    if (!MU_HAS(struct mu_containerizer_ops, by->ops, exec_pause) ||
        by->ops->exec == NULL) {
        return mu_fail(err, MU_E_UNSUPPORTED,
                       "containerizer %s cannot run commands in its containers",
                       by->name);
    }
    /* Mesos also gives the command of a check to a shell. */
    const char *const argv[] = {"/bin/sh", "-c", what->target == NULL ? "" : what->target,
                                NULL};
    const struct mu_exec_spec spec = {
        .struct_size = sizeof(spec), .argv = argv, .timeout_ms = what->timeout_ms};
    struct exec_probe *p = MU_NEW(struct exec_probe);
    p->ops = by->ops;
    p->ended = ended;
    p->arg = arg;
    int rc = by->ops->exec(by->instance, &what->container_id, &spec, &events, p, &p->exec,
                           err);
    if (rc < 0) {
        free(p);
        return rc;
    }
    *out = p;
    return 0;
}

void exec_probe_kill(struct exec_probe *p)
{
    p->ops->exec_kill(p->exec);
}
