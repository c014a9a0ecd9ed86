/* See oom.h. */
#include "oom.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "kit/files.h"

uint64_t plug_host_memory_bytes(void)
{
    return (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE);
}

/* The kernel ranks a process by its thousandths of the memory, plus this number. Taking
 * the reservation off, as Kubernetes does, ranks it by what it uses beyond that. */
int plug_oom_score(int64_t reserved_bytes, int64_t limit_bytes, uint64_t host_bytes)
{
    if (host_bytes == 0 || (limit_bytes > 0 && limit_bytes <= reserved_bytes)) {
        return 0;
    }
    int base = limit_bytes > 0 ? PLUG_OOM_SCORE_MAX / 2 : PLUG_OOM_SCORE_MAX;
    if (reserved_bytes <= 0) {
        return base;
    }
    double share = PLUG_OOM_SCORE_MAX * (double)reserved_bytes / (double)host_bytes;
    return share < base ? base - (int)share : 0;
}

void plug_oom_set_score(int pid, int score)
{
    char path[48];
    (void)snprintf(path, sizeof(path), "/proc/%d/oom_score_adj", pid); /* fits */
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    if (fd >= 0) {
        (void)dprintf(fd, "%d", score); /* otherwise the inherited score stays */
    }
    plug_close(fd);
}

/* Only a field before `end` counts. */
static void
copy_oom_field(const char *text, const char *end, const char *key, char *out, size_t size)
{
    const char *at = strstr(text, key);
    at = at != NULL && at < end ? at + strlen(key) : "";
    (void)snprintf(out, size, "%.*s", (int)strcspn(at, ","), at);
}

/* The format is that of mm/oom_kill.c since Linux 5.0. */
bool plug_oom_parse(const char *record, struct plug_oom_kill *out)
{
    static const char start[] = ";oom-kill:";
    const char *text = strchr(record, ';');
    if (text == NULL || strncmp(text, start, strlen(start)) != 0) {
        return false;
    }
    /* A process chooses its own name, which may look like a field. */
    const char *name = strstr(text, ",task=");
    if (name == NULL) {
        return false;
    }
    copy_oom_field(text, name, ",oom_memcg=", out->full_cgroup, sizeof(out->full_cgroup));
    copy_oom_field(text, name, ",task_memcg=", out->victim_cgroup,
                   sizeof(out->victim_cgroup));
    return true;
}

int plug_oom_log_open(void)
{
    return open("/dev/kmsg", O_RDONLY | O_NONBLOCK | O_CLOEXEC);
}

bool plug_oom_log_next(int fd, struct plug_oom_kill *out)
{
    char record[4096]; /* each read returns one record */
    for (int skipped = 0; skipped < 100;) {
        ssize_t len = read(fd, record, sizeof(record) - 1);
        if (len < 0 && (errno == EPIPE || errno == EINVAL)) {
            skipped++;
            continue; /* the kernel has skipped overwritten records, or a longer one */
        }
        if (len <= 0) {
            return false;
        }
        record[len] = '\0';
        if (plug_oom_parse(record, out)) {
            return true;
        }
    }
    return false;
}
