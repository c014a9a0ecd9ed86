#include "usage.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cgroups.h"
#include "common/cgroup_usage.h"
#include "helper/procs.h"

static bool
read_v1(const struct nat_layout *l, const char *id, struct mu_container_usage *out)
{
    char cpu_dir[NAT_CGROUP_PATH_MAX];
    char memory_dir[NAT_CGROUP_PATH_MAX];
    /* If cpu and cpuacct are one hierarchy, the layout names only cpu. */
    const char *cpu = l->cpuacct[0] != '\0' ? l->cpuacct : l->cpu;
    if (cpu[0] == '\0' || l->memory[0] == '\0') {
        return false;
    }
    (void)nat_join(cpu_dir, sizeof(cpu_dir), cpu, id);
    (void)nat_join(memory_dir, sizeof(memory_dir), l->memory, id);
    return plug_cgroup_usage_v1(cpu_dir, memory_dir, out);
}

/* Return how long the first thread of the process ran. The ticks in /proc/PID/stat are
 * coarse (10 ms), so a short task would show no usage at all. /proc/PID/schedstat counts
 * in nanoseconds. */
static uint64_t read_run_us(pid_t pid)
{
    char path[48];
    char text[96];
    snprintf(path, sizeof(path), "/proc/%d/schedstat", (int)pid);
    if (nat_read_file(AT_FDCWD, path, text, sizeof(text)) <= 0) {
        return 0;
    }
    const char *at = text;
    return nat_scan_u64(&at) / 1000;
}

static uint64_t tick_us(void)
{
    return 1000000u / (uint64_t)sysconf(_SC_CLK_TCK);
}

/* Add the CPU time of the children of p that have ended. Without this time, the figures
 * would become smaller whenever a process ends, and a script that starts many programs
 * would seem idle. */
static void add_ended(const struct nat_proc *p, struct mu_container_usage *out)
{
    out->cpu_user_us += p->ended_user_ticks * tick_us();
    out->cpu_system_us += p->ended_system_ticks * tick_us();
}

static void add_process(const struct nat_proc *p, struct mu_container_usage *out)
{
    uint64_t user_us = p->user_ticks * tick_us();
    uint64_t system_us = p->system_ticks * tick_us();
    uint64_t run_us = read_run_us(p->pid);
    if (run_us > user_us + system_us) {
        user_us = run_us - system_us;
    }
    out->cpu_user_us += user_us;
    out->cpu_system_us += system_us;
    out->mem_rss_bytes += p->rss_pages * (uint64_t)sysconf(_SC_PAGESIZE);
    out->processes++;
}

/* Read the figures from /proc, for containers without groups. */
static int read_proc(int64_t supervisor_pid, struct mu_container_usage *out)
{
    struct nat_procs below;
    if (supervisor_pid <= 1) {
        return -ESRCH;
    }
    int rc = nat_procs_below((pid_t)supervisor_pid, &below);
    if (rc < 0) {
        return rc;
    }
    out->cpu_user_us = out->cpu_system_us = out->mem_rss_bytes = 0;
    out->processes = 0;
    struct nat_proc supervisor;
    if (nat_proc_read((pid_t)supervisor_pid, &supervisor) == 0) {
        /* Count only the supervisor's ended children, not its own time. */
        add_ended(&supervisor, out);
    }
    for (size_t i = 0; i < below.count; i++) {
        add_process(&below.v[i], out);
        add_ended(&below.v[i], out);
    }
    rc = below.count > 0 ? 0 : -ESRCH;
    nat_procs_release(&below);
    return rc;
}

/* The kernel updates the memory figures of a group every two seconds, or after many
 * changes. Until the first update, a small new container seems to use no memory. So if
 * the figure is 0, read /proc instead. */
static void mend_memory(int64_t supervisor_pid, struct mu_container_usage *out)
{
    struct mu_container_usage seen = {0};
    if (out->mem_rss_bytes == 0 && read_proc(supervisor_pid, &seen) == 0) {
        out->mem_rss_bytes = seen.mem_rss_bytes;
    }
}

int nat_usage_read(const struct nat_layout *layout,
                   const char *id,
                   int64_t supervisor_pid,
                   struct mu_container_usage *out)
{
    *out = (struct mu_container_usage){.struct_size = sizeof(*out)};
    bool is_known = false;
    if (layout->is_v2 && layout->unified[0] != '\0') {
        char dir[NAT_CGROUP_PATH_MAX];
        (void)nat_join(dir, sizeof(dir), layout->unified, id);
        is_known = plug_cgroup_usage_v2(dir, out);
    } else {
        is_known = read_v1(layout, id, out);
    }
    if (is_known) {
        mend_memory(supervisor_pid, out);
        return 0;
    }
    /* If the groups lack one of the figures, take all of them from /proc, so that the
     * figures are consistent. */
    return read_proc(supervisor_pid, out);
}
