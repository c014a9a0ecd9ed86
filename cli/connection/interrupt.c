/* See interrupt.h. */
#include "cli/connection/interrupt.h"

#include <poll.h>
#include <stddef.h>
#include <unistd.h>

#include "base/check.h"
#include "os/beyond_posix.h"

void cli_interrupt_open(struct cli_interrupt *i, const int *signals)
{
    sigset_t set;
    (void)sigemptyset(&set);
    for (; *signals != 0; signals++) {
        (void)sigaddset(&set, *signals);
    }
    /* A blocked signal waits in the descriptor, and does not end the process. */
    int status = pthread_sigmask(SIG_BLOCK, &set, &i->before);
    MU_ASSERT(status == 0);
    i->fd = os_signals_open(&set);
    i->caught = 0;
    i->is_open = true;
    if (i->fd < 0) { /* no descriptor is left: signals end the process at once */
        (void)pthread_sigmask(SIG_SETMASK, &i->before, NULL);
    }
}

void cli_interrupt_close(struct cli_interrupt *i)
{
    if (!i->is_open) {
        return;
    }
    /* Discard pending signals, which would end the process once they are unblocked. */
    while (cli_interrupt_take(i) != 0) {
    }
    (void)pthread_sigmask(SIG_SETMASK, &i->before, NULL);
    if (i->fd >= 0) {
        (void)close(i->fd);
    }
    i->is_open = false;
}

int cli_interrupt_take(struct cli_interrupt *i)
{
    int number = i->is_open && i->fd >= 0 ? os_signals_take(i->fd) : 0;
    /* Other signals, such as SIGWINCH, do not end the command. */
    if (number == SIGINT || number == SIGTERM || number == SIGHUP) {
        i->caught = number;
    }
    return number;
}

bool cli_interrupt_wait(struct cli_interrupt *i, uint64_t ms)
{
    /* poll() ignores a negative descriptor, and only waits. */
    struct pollfd p = {.fd = i->is_open ? i->fd : -1, .events = POLLIN};
    if (i->caught == 0 && poll(&p, 1, (int)ms) > 0) {
        (void)cli_interrupt_take(i);
    }
    return i->caught != 0;
}
