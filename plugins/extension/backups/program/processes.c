/* See processes.h. */
#include "program/processes.h"

#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include "kit/alloc.h"
#include "kit/files.h"

bool processes_read(int pid, struct process *out)
{
    char path[64], text[1024];
    (void)snprintf(path, sizeof(path), "/proc/%d/stat", pid);
    const char *at = plug_read_file(AT_FDCWD, path, text, sizeof(text)) > 0
                         ? strrchr(text, ')')
                         : NULL;
    if (at == NULL || strlen(at) < 4) {
        return false;
    }
    char state = at[2];
    uint64_t field[23]; /* numbered as in proc(5) */
    at += 4;
    for (size_t i = 4; i < MU_COUNT_OF(field); i++) {
        field[i] = plug_scan_u64(&at);
    }
    *out = (struct process){.pid = pid,
                            .parent = (int)field[4],
                            .session = (int)field[6],
                            .state = state,
                            .is_ssh = strstr(text, " (ssh) ") != NULL,
                            .is_restic = strstr(text, "restic") != NULL,
                            .cpu_ticks = field[14] + field[15],
                            .start_ticks = field[22]};
    return true;
}

struct process *processes_list(const char *dir, size_t *out_count)
{
    struct process *all = NULL;
    size_t count = 0, cap = 0;
    DIR *d = opendir(dir);
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): the program has one thread */
    for (const struct dirent *e; d != NULL && (e = readdir(d)) != NULL;) {
        const char *name = e->d_name;
        int pid = (int)plug_scan_u64(&name);
        all = plug_grow(all, count, &cap, sizeof(*all));
        count += pid > 0 && processes_read(pid, &all[count]);
    }
    if (d != NULL) {
        (void)closedir(d);
    }
    *out_count = count;
    return all;
}

/* An interrupted restic needs its connection to remove its lock, and then closes it. */
static bool is_connection_in_use(const struct process *p)
{
    struct process parent;
    return p->is_ssh && processes_read(p->parent, &parent) &&
           parent.session == p->session;
}

size_t processes_signal(int session, int signal_number)
{
    size_t count, alive = 0;
    mu_auto_free struct process *all = processes_list("/proc", &count);
    for (size_t i = 0; i < count; i++) {
        if (all[i].session != session || all[i].pid == getpid()) {
            continue;
        }
        bool is_spared = signal_number == SIGINT && is_connection_in_use(&all[i]);
        alive +=
            kill(all[i].pid, is_spared ? 0 : signal_number) == 0 && all[i].state != 'Z';
    }
    return alive;
}
