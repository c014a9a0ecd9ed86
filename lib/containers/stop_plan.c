#include "stop_plan.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "kit/files.h"

/* ---- /proc/PID/status ---- */

/* Return a field of /proc/PID/status, or "" if the kernel has no such field. name ends
 * with the colon. */
static const char *field(const char *text, const char *name)
{
    size_t len = strlen(name);
    for (const char *line = text; line != NULL; line = strchr(line, '\n')) {
        line += *line == '\n';
        if (strncmp(line, name, len) == 0) {
            return line + len + strspn(line + len, "\t ");
        }
    }
    return "";
}

/* Read one bit of a mask such as "SigCgt: 0000000000004000". The lowest bit is signal
 * 1. */
static bool has_bit(const char *text, const char *name, int signal_number)
{
    static const char digits[] = "0123456789abcdef";
    const char *bits = field(text, name);
    size_t len = strspn(bits, digits);
    size_t place = (size_t)(signal_number - 1) / 4;
    if (place >= len) {
        return false;
    }
    size_t digit = (size_t)(strchr(digits, bits[len - 1 - place]) - digits);
    return (digit >> (signal_number - 1) % 4 & 1) != 0;
}

static int64_t number(const char *text, const char *name)
{
    const char *at = field(text, name);
    return (int64_t)plug_scan_u64(&at);
}

static bool has_name(const char *text, const char *const *names)
{
    const char *name = field(text, "Name:");
    size_t len = strcspn(name, "\n");
    for (; *names != NULL; names++) {
        if (strlen(*names) == len && strncmp(name, *names, len) == 0) {
            return true;
        }
    }
    return false;
}

/* Engines and images put these programs in front of a command. They pass a signal on to
 * their only child, which may be a shell, and end when the child ends. */
static bool is_forwarder(const char *text)
{
    static const char *const names[] = {"docker-init", "tini", "catatonit", NULL};
    return has_name(text, names);
}

/* "NSpid: 4711 1" means that the process is the first process of a PID namespace below
 * that of /proc. If the kernel has no such field, return true. */
static bool is_first_of_namespace(const char *text)
{
    const char *pids = field(text, "NSpid:");
    size_t len = strcspn(pids, "\n");
    return len == 0 || (len > 2 && strncmp(pids + len - 2, "\t1", 2) == 0);
}

/* Shells block all signals while they start a program, ignore SIGQUIT and catch SIGINT,
 * even without a trap in the script. So a shell handles the signal only if the script
 * must have asked for that. */
static void
decode_reaction(const char *text, int signal_number, struct plug_stop_process *p)
{
    static const char *const shells[] = {"sh", "ash", "bash", "dash", "ksh", "zsh", NULL};
    bool is_shell = has_name(text, shells);
    if (has_bit(text, "SigCgt:", signal_number)) {
        p->may_trap = is_shell && signal_number == SIGINT;
        p->reaction = p->may_trap ? PLUG_STOP_UNRELIABLE : PLUG_STOP_CATCHES;
    } else if (has_bit(text, "SigIgn:", signal_number)) {
        bool is_usual = is_shell && (signal_number == SIGINT || signal_number == SIGQUIT);
        p->reaction = is_usual ? PLUG_STOP_UNRELIABLE : PLUG_STOP_IGNORES;
    } else if (!is_shell && has_bit(text, "SigBlk:", signal_number)) {
        p->reaction = PLUG_STOP_BLOCKS;
    }
}

bool plug_stop_decode(const struct plug_stop *stop,
                      const char *status,
                      struct plug_stop_process *out)
{
    const char *state = field(status, "State:");
    if ((*state == 'Z' || *state == 'X') && number(status, "Threads:") <= 1) {
        /* A zombie has ended already, unless only its main thread has. */
        return false;
    }
    *out = (struct plug_stop_process){.pid = number(status, "Pid:"),
                                      .parent = number(status, "PPid:"),
                                      .is_runnable = *state == 'R',
                                      .is_process_1 = is_first_of_namespace(status)};
    decode_reaction(status, stop->signal_number, out);
    if (out->pid == stop->first_pid && is_forwarder(status)) {
        out->reaction = PLUG_STOP_UNRELIABLE;
    }
    for (size_t i = 0; i < stop->signalled_count; i++) {
        if (stop->signalled[i].pid != out->pid) {
            continue;
        }
        out->was_signalled = true;
        /* Many programs remove their handler when it runs, so that a second signal kills
         * them. Such a program still ends its workers itself. */
        if (stop->signalled[i].reaction == PLUG_STOP_CATCHES) {
            out->reaction = PLUG_STOP_CATCHES;
        }
    }
    return true;
}

enum stop_sleep { STOP_SLEEP_UNKNOWN, STOP_SLEEP_FOR_SIGNALS, STOP_SLEEP_OTHER };

/* While a thread is in sigwait(), its status does not show the signals as blocked. The
 * kernel names no function for a thread that is still in a run queue. Since Linux 6.12, a
 * thread can stay there for a while after it has fallen asleep. */
static enum stop_sleep sleep_of(int64_t pid)
{
    char path[48];
    char function[64];
    (void)snprintf(path, sizeof(path), "/proc/%d/wchan", (int)pid); /* fits */
    if (plug_read_file(AT_FDCWD, path, function, sizeof(function)) <= 0 ||
        function[0] == '0') {
        return STOP_SLEEP_UNKNOWN;
    }
    return strstr(function, "sigtimedwait") != NULL ? STOP_SLEEP_FOR_SIGNALS
                                                    : STOP_SLEEP_OTHER;
}

bool plug_stop_read(const struct plug_stop *stop,
                    int64_t pid,
                    struct plug_stop_process *out)
{
    char path[48];
    char text[PLUG_STOP_STATUS_SIZE];
    (void)snprintf(path, sizeof(path), "/proc/%d/status", (int)pid); /* fits */
    /* The wait may begin or end at any time, so look before and after. */
    enum stop_sleep before = sleep_of(pid);
    if (plug_read_file(AT_FDCWD, path, text, sizeof(text)) <= 0 ||
        !plug_stop_decode(stop, text, out)) {
        return false;
    }
    if (out->reaction == PLUG_STOP_DEFAULT) {
        enum stop_sleep after = sleep_of(pid);
        if (before == STOP_SLEEP_FOR_SIGNALS || after == STOP_SLEEP_FOR_SIGNALS) {
            out->reaction = PLUG_STOP_BLOCKS;
        }
        out->is_runnable |= after == STOP_SLEEP_UNKNOWN;
    }
    return true;
}

/* ---- the plan ---- */

bool plug_stop_is_handled(const struct plug_stop_process *p)
{
    return p->reaction != PLUG_STOP_DEFAULT && p->reaction != PLUG_STOP_UNRELIABLE;
}

static int compare(const void *a, const void *b)
{
    int64_t x = ((const struct plug_stop_process *)a)->pid;
    int64_t y = ((const struct plug_stop_process *)b)->pid;
    return (x > y) - (x < y);
}

static struct plug_stop_process *
find(struct plug_stop_process *v, size_t count, int64_t pid)
{
    const struct plug_stop_process key = {.pid = pid};
    return count == 0 ? NULL : bsearch(&key, v, count, sizeof(*v), compare);
}

/* Derive the member `place` of each process from the `place` of its parent. A child may
 * have a lower pid than its parent, so repeat this until nothing changes. */
static void find_places(struct plug_stop_process *v, size_t count)
{
    bool has_changed = true;
    while (has_changed) {
        has_changed = false;
        for (size_t i = 0; i < count; i++) {
            const struct plug_stop_process *parent =
                v[i].place == PLUG_STOP_OUTSIDE ? find(v, count, v[i].parent) : NULL;
            if (parent == NULL || parent->place == PLUG_STOP_OUTSIDE) {
                continue;
            }
            bool is_covered =
                parent->place == PLUG_STOP_COVERED || plug_stop_is_handled(parent);
            v[i].place = is_covered ? PLUG_STOP_COVERED : PLUG_STOP_OPEN;
            has_changed = true;
        }
    }
}

/* Tell the ancestors of p that p exists, and whether it needs time to shut down. */
static void mark_ancestors(struct plug_stop_process *v,
                           size_t count,
                           const struct plug_stop_process *p)
{
    bool is_handler = p->reaction == PLUG_STOP_CATCHES || p->reaction == PLUG_STOP_BLOCKS;
    struct plug_stop_process *above = find(v, count, p->parent);
    if (above != NULL) {
        above->has_children = true;
    }
    while (is_handler && above != NULL && !above->has_handler_below) {
        above->has_handler_below = true;
        above = find(v, count, above->parent);
    }
}

static bool is_due(const struct plug_stop_process *p,
                   bool is_first,
                   enum plug_stop_container container)
{
    if (plug_stop_is_handled(p)) {
        return true;
    }
    if (p->may_trap) {
        /* A trap must run, although a script's loop always has a child. But without a
         * trap the shell ends, so wait for the programs that are shutting down. */
        return !p->has_handler_below;
    }
    if (container == PLUG_STOP_SUPERVISED && p->reaction == PLUG_STOP_DEFAULT) {
        return true;
    }
    return !p->has_children && !(container == PLUG_STOP_IMMUNE && is_first);
}

void plug_stop_plan(struct plug_stop_process *v,
                    size_t count,
                    int64_t first_pid,
                    enum plug_stop_container container)
{
    if (count > 1) {
        qsort(v, count, sizeof(*v), compare);
    }
    for (size_t i = 0; i < count; i++) {
        v[i].place = v[i].pid == first_pid ? PLUG_STOP_OPEN : PLUG_STOP_OUTSIDE;
        v[i].has_children = v[i].has_handler_below = false;
    }
    for (size_t i = 0; i < count; i++) {
        mark_ancestors(v, count, &v[i]);
    }
    find_places(v, count);
    for (size_t i = 0; i < count; i++) {
        v[i].gets = v[i].place == PLUG_STOP_OPEN && !v[i].was_signalled &&
                    is_due(&v[i], v[i].pid == first_pid, container);
    }
}

/* ---- names of signals ---- */

/* The real-time signals as Docker numbers them, whatever the image's C library does. */
enum { REALTIME_FIRST = 34, REALTIME_LAST = 64 };

/* Return the value of one or two digits, or -1 for any other text. */
static int parse_small(const char *text)
{
    size_t len = strspn(text, "0123456789");
    return len == 0 || len > 2 || text[len] != '\0' ? -1 : (int)plug_scan_u64(&text);
}

/* "RTMIN", "RTMIN+3", "RTMAX-1" */
static int parse_realtime(const char *name)
{
    bool is_upwards = strncasecmp(name, "RTMIN", 5) == 0;
    if (!is_upwards && strncasecmp(name, "RTMAX", 5) != 0) {
        return 0;
    }
    int offset = 0;
    if (name[5] != '\0') {
        offset = name[5] == (is_upwards ? '+' : '-') ? parse_small(name + 6) : -1;
    }
    if (offset < 0 || offset > REALTIME_LAST - REALTIME_FIRST) {
        return 0;
    }
    return is_upwards ? REALTIME_FIRST + offset : REALTIME_LAST - offset;
}

int plug_stop_signal_parse(const char *text)
{
    static const struct {
        const char *name;
        int number;
    } names[] = {{"HUP", SIGHUP},       {"INT", SIGINT},       {"QUIT", SIGQUIT},
                 {"ILL", SIGILL},       {"TRAP", SIGTRAP},     {"ABRT", SIGABRT},
                 {"IOT", SIGABRT},      {"BUS", SIGBUS},       {"FPE", SIGFPE},
                 {"KILL", SIGKILL},     {"USR1", SIGUSR1},     {"SEGV", SIGSEGV},
                 {"USR2", SIGUSR2},     {"PIPE", SIGPIPE},     {"ALRM", SIGALRM},
                 {"TERM", SIGTERM},     {"STKFLT", SIGSTKFLT}, {"CHLD", SIGCHLD},
                 {"CLD", SIGCHLD},      {"CONT", SIGCONT},     {"STOP", SIGSTOP},
                 {"TSTP", SIGTSTP},     {"TTIN", SIGTTIN},     {"TTOU", SIGTTOU},
                 {"URG", SIGURG},       {"XCPU", SIGXCPU},     {"XFSZ", SIGXFSZ},
                 {"VTALRM", SIGVTALRM}, {"PROF", SIGPROF},     {"WINCH", SIGWINCH},
                 {"IO", SIGIO},         {"POLL", SIGIO},       {"PWR", SIGPWR},
                 {"SYS", SIGSYS}};
    int value = parse_small(text);
    if (value >= 0) {
        return value <= REALTIME_LAST ? value : 0;
    }
    const char *name = strncasecmp(text, "SIG", 3) == 0 ? text + 3 : text;
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (strcasecmp(name, names[i].name) == 0) {
            return names[i].number;
        }
    }
    return parse_realtime(name);
}
