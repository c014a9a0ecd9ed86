#include "exit_status.h"

#include <signal.h>
#include <stdio.h>
#include <sys/wait.h>

#include "containers/oom.h"

static const char *signal_name(int number)
{
    /* strsignal() returns a description, such as "Killed", and not the name. */
    static const struct {
        int number;
        const char *name;
    } names[] = {
        {SIGHUP, "SIGHUP"},   {SIGINT, "SIGINT"},   {SIGQUIT, "SIGQUIT"},
        {SIGILL, "SIGILL"},   {SIGTRAP, "SIGTRAP"}, {SIGABRT, "SIGABRT"},
        {SIGBUS, "SIGBUS"},   {SIGFPE, "SIGFPE"},   {SIGKILL, "SIGKILL"},
        {SIGUSR1, "SIGUSR1"}, {SIGSEGV, "SIGSEGV"}, {SIGUSR2, "SIGUSR2"},
        {SIGPIPE, "SIGPIPE"}, {SIGALRM, "SIGALRM"}, {SIGTERM, "SIGTERM"},
        {SIGXCPU, "SIGXCPU"}, {SIGXFSZ, "SIGXFSZ"}, {SIGSYS, "SIGSYS"},
    };
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (names[i].number == number) {
            return names[i].name;
        }
    }
    return "a signal";
}

void nat_exit_text(const struct nat_status *s, char *out, size_t size)
{
    if (s->oom) {
        /* Check this case first, because the exit status does not show the reason. The
         * kernel uses a plain SIGKILL to end a process that needs too much memory. */
        snprintf(out, size,
                 "Memory limit exceeded: requested: %lluMB maximum used: %lluMB",
                 (unsigned long long)(s->mem_limit_bytes >> 20),
                 (unsigned long long)(s->mem_max_bytes >> 20));
    } else if (s->is_host_oom) {
        (void)snprintf(out, size,
                       PLUG_HOST_OOM_TEXT ": the kernel killed a process of the task");
    } else if (!s->has_status) {
        snprintf(out, size, "lost: its supervisor is gone and left no exit status");
    } else if (WIFSIGNALED(s->wait_status)) {
        int number = WTERMSIG(s->wait_status);
        snprintf(out, size, "terminated by %s (%d)%s", signal_name(number), number,
                 s->is_overdue ? " after its time limit" : "");
    } else {
        snprintf(out, size, "exited with status %d%s", WEXITSTATUS(s->wait_status),
                 s->is_overdue ? " after its time limit" : "");
    }
}
