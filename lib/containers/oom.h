/* The kernel's OOM killer: the order in which it takes tasks, and its log of kills.
 * docs/reference/host-protection.md describes the order. Any thread. */
#ifndef PLUG_OOM_H
#define PLUG_OOM_H

#include <stdbool.h>
#include <stdint.h>

/* The beginning of the status message of a task that was killed below its own limit. */
#define PLUG_HOST_OOM_TEXT "The host ran out of memory"
#define PLUG_OOM_SCORE_MAX 1000

uint64_t plug_host_memory_bytes(void);
/* The oom_score_adj of a task. A limit of 0 means none. The result is never negative,
 * because that would need CAP_SYS_RESOURCE. */
int plug_oom_score(int64_t reserved_bytes, int64_t limit_bytes, uint64_t host_bytes);
/* Set the oom_score_adj of a process, if that is permitted. */
void plug_oom_set_score(int pid, int score);

struct plug_oom_kill {
    char full_cgroup[512]; /* the cgroup that reached its limit; "": the whole host */
    char victim_cgroup[512];
};

/* Returns false if this record of /dev/kmsg is not about an OOM kill. */
bool plug_oom_parse(const char *record, struct plug_oom_kill *out);
/* Open the kernel's log at its oldest record. Returns -1 without the permission. */
int plug_oom_log_open(void);
/* Read up to the next kill. Returns false at the end of the log, and for -1. The kernel
 * logs at most ten kills in five seconds. */
bool plug_oom_log_next(int fd, struct plug_oom_kill *out);

#endif
