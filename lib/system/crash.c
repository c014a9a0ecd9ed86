/* See crash.h. A signal handler gets no argument from us, so its data is in a static
 * variable. The text is prepared before a crash, because a handler may do little more
 * than write. */
#include "system/crash.h"

#include <execinfo.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/check.h"

#define FRAMES_MAX 64

static struct {
    int fd;
    char plugins[4096];
    /* The stack of the signal handler. The normal stack may have overflowed. */
    char stack[65536];
} crash = {.fd = STDERR_FILENO};

static void put(const char *text)
{
    ssize_t n = write(crash.fd, text, strlen(text));
    (void)n; /* there is no other way to report an error */
}

static void put_report(void)
{
    put("muster " MUSTER_VERSION "\nplugins: ");
    put(crash.plugins[0] != '\0' ? crash.plugins : "none");
    put("\nbacktrace:\n");
    void *frames[FRAMES_MAX];
    backtrace_symbols_fd(frames, backtrace(frames, FRAMES_MAX), crash.fd);
}

static void handle(int number, void (*handler)(int), int flags)
{
    struct sigaction action = {.sa_handler = handler, .sa_flags = flags};
    (void)sigemptyset(&action.sa_mask);
    (void)sigaction(number, &action, NULL); /* the numbers are all valid */
}

/* The assert has already printed its text, and abort() follows. SIGABRT gets its default
 * effect, so that it does not print a second report. */
static void on_assert(const char *text)
{
    (void)text;
    handle(SIGABRT, SIG_DFL, 0);
    put_report();
}

#ifndef MU_SANITIZING
/* The line needs a single write, because the log's thread may be writing too. */
#define KILLED_BY(name) "muster: killed by " name "\n"

static const struct {
    int number;
    const char *line;
} fatal_signals[] = {
    {SIGSEGV, KILLED_BY("SIGSEGV (bad memory access)")},
    {SIGBUS, KILLED_BY("SIGBUS (bad memory access)")},
    {SIGFPE, KILLED_BY("SIGFPE (arithmetic)")},
    {SIGILL, KILLED_BY("SIGILL (bad instruction)")},
    {SIGABRT, KILLED_BY("SIGABRT")},
};

static void on_signal(int number)
{
    for (size_t i = 0; i < MU_COUNT_OF(fatal_signals); i++) {
        if (fatal_signals[i].number == number) {
            put(fatal_signals[i].line);
        }
    }
    put_report();
    (void)raise(number); /* SA_RESETHAND restored the default action */
}

static void install_handlers(void)
{
    const stack_t stack = {.ss_sp = crash.stack, .ss_size = sizeof(crash.stack)};
    (void)sigaltstack(&stack, NULL); /* without it most reports still work */
    for (size_t i = 0; i < MU_COUNT_OF(fatal_signals); i++) {
        handle(fatal_signals[i].number, on_signal, (int)(SA_ONSTACK | SA_RESETHAND));
    }
}
#else
static void install_handlers(void)
{
}
#endif

void crash_install(int fd)
{
    crash.fd = fd;
    mu_check_set_hook(on_assert);
    void *frames[1];
    /* The first call of backtrace() loads libgcc and allocates memory. A signal handler
     * must not do that, so make the first call here. */
    (void)backtrace(frames, 1);
    install_handlers();
}

void crash_set_plugins(const char *text)
{
    (void)snprintf(crash.plugins, sizeof(crash.plugins), "%s", text);
}
