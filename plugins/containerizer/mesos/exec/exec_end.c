#include "exec_end.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>

#include "container/exit_status.h"

static bool was_forced(const struct nat_exec_end *end)
{
    return end->has_timed_out || end->was_killed || end->has_container_ended ||
           end->has_agent_stopped;
}

/* Return true if the program ended by itself. That can also happen just before the plugin
 * kills it. In that case, the program's own exit status is reported. */
static bool is_own_end(const struct nat_exec_end *end)
{
    const struct nat_message *m = end->word;
    if (m == NULL || !was_forced(end)) {
        return m != NULL;
    }
    if (end->was_hung_up) {
        /* After SIGHUP, a program may end with any status. */
        return false;
    }
    int status = m->status.wait_status;
    return m->type == NAT_EXITED && !(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
}

/* Describe why the program was killed. If several reasons apply, the first one below
 * wins. */
static void describe_force(const struct nat_exec_end *end, char *text, size_t size)
{
    if (end->has_timed_out) {
        snprintf(text, size, "timed out after %g s", (double)end->timeout_ms / 1000);
    } else if (end->has_container_ended) {
        snprintf(text, size, "the container has ended");
    } else if (end->has_agent_stopped) {
        snprintf(text, size, "the agent is stopping");
    } else {
        snprintf(text, size,
                 end->was_killed ? "killed"
                                 : "killed from outside, or with its container");
    }
}

void nat_exec_end(const struct nat_exec_end *end,
                  char *text,
                  size_t size,
                  struct mu_exec_exit *out)
{
    const struct nat_message *m = end->word;
    bool is_own = is_own_end(end);
    if (is_own && m->type == NAT_FAILED) {
        snprintf(text, size, "%s", m->text);
    } else if (is_own) {
        nat_exit_text(&m->status, text, size);
    } else {
        describe_force(end, text, size);
    }
    if (end->is_stuck) {
        size_t len = strlen(text);
        snprintf(text + len, size - len, ", and one of its processes does not exit");
    }
    /* A program that ended by itself at the last moment has not timed out. */
    *out = (struct mu_exec_exit){
        .struct_size = sizeof(*out),
        .has_status = m != NULL && m->type == NAT_EXITED && m->status.has_status,
        .timed_out = end->has_timed_out && !is_own,
        .message = text,
    };
    if (out->has_status) {
        out->wait_status = m->status.wait_status;
    }
}
