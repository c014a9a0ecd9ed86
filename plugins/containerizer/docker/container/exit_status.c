/* See exit_status.h. core/agent/machine/task_end.c chooses the task's state from the
 * result. */
#include "exit_status.h"

#include <stdio.h>

void dkr_exit_lost(struct dkr_machine *m, const char *why)
{
    m->exit = (struct mu_container_exit){.struct_size = sizeof(m->exit)};
    (void)snprintf(m->exit_text, sizeof(m->exit_text), "%s", why); /* fits */
    m->exit.message = m->exit_text;
}

static void set_status(struct dkr_machine *m, int64_t code, bool oom, const char *error)
{
    char signal[32] = "";
    if (code > 128 && code < 128 + 65) {
        /* As a shell does, an engine reports 128 plus the signal's number for a program
         * that a signal has killed. Linux has the signals 1 to 64. */
        (void)snprintf(signal, sizeof(signal), " (signal %d)",
                       (int)code - 128); /* fits */
    }
    m->exit = (struct mu_container_exit){
        .struct_size = sizeof(m->exit),
        .has_status = true,
        /* The layout of waitpid(): the exit code is in the second byte. */
        .wait_status = (int32_t)((code & 0xff) << 8),
        /* The engine also sets OOMKilled when the kernel killed only a child of the main
         * process. Such a container may still end with status 0. */
        .oom = oom && code != 0,
        .message = m->exit_text,
    };
    (void)snprintf(m->exit_text, /* long enough for the longest error text */
                   sizeof(m->exit_text), "%sContainer exited with status %d%s%s%s",
                   m->exit.oom ? "Memory limit exceeded: " : "", (int)code, signal,
                   *error != '\0' ? ": " : "", error);
}

void dkr_exit_from(struct dkr_machine *m, const struct dkr_found *found)
{
    if (found->was_started) {
        set_status(m, found->exit_code, found->oom, found->error);
    } else {
        dkr_exit_lost(m, "Container is there but was never started");
    }
}

void dkr_exit_of_missing(struct dkr_machine *m)
{
    if (m->has_wait_code) {
        /* The long poll reports the exit status, but not whether the container exceeded
         * its memory limit. */
        set_status(m, m->wait_code, false, "");
    } else {
        dkr_exit_lost(
            m, "Container is gone: removed by someone else, or the engine lost it");
    }
}
