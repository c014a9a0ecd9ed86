/* The processes of this host, as /proc shows them. The calls block. */
#ifndef BACKUPS_PROCESSES_H
#define BACKUPS_PROCESSES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct process {
    int pid, parent, session;
    char state;
    bool is_ssh, is_restic;
    uint64_t cpu_ticks, start_ticks;
};

/* Returns false if there is no such process or thread. */
bool processes_read(int pid, struct process *out);
/* dir is /proc, or /proc/PID/task for threads. The caller frees the array. */
struct process *processes_list(const char *dir, size_t *out_count);
/* Signal the processes of a session, except this one. SIGINT spares the ssh of a running
 * program. Returns how many are alive. */
size_t processes_signal(int session, int signal_number);

#endif
