#include "cgroup_usage.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "kit/files.h"

#define PATH_SIZE 4096
#define NO_LIMIT (UINT64_C(1) << 60) /* v1 shows "no limit" as a larger number */

static FILE *open_file(const char *dir, const char *name)
{
    char path[PATH_SIZE];
    int len = snprintf(path, sizeof(path), "%s/%s", dir, name);
    return len > 0 && (size_t)len < sizeof(path) ? fopen(path, "re") : NULL;
}

/* Read the number after `name ` at the start of a line. If name is "", read it from the
 * first line. Returns false if the file or the line is missing. */
static bool
read_value(const char *dir, const char *file, const char *name, uint64_t *out_value)
{
    char line[128];
    size_t len = strlen(name);
    bool found = false;
    FILE *f = open_file(dir, file);
    while (f != NULL && !found && fgets(line, sizeof(line), f) != NULL) {
        if (len == 0 || (strncmp(line, name, len) == 0 && line[len] == ' ')) {
            const char *at = line + (len > 0 ? len + 1 : 0);
            *out_value = plug_scan_u64(&at);
            found = true;
        }
    }
    if (f != NULL) {
        (void)fclose(f); /* it was only read */
    }
    return found;
}

static uint32_t count_processes(const char *dir)
{
    char line[32];
    uint32_t count = 0;
    FILE *f = open_file(dir, "cgroup.procs");
    while (f != NULL && fgets(line, sizeof(line), f) != NULL) {
        count++;
    }
    if (f != NULL) {
        (void)fclose(f); /* it was only read */
    }
    return count;
}

/* Read the memory limit. If the group has no limit, the limit in *out stays 0. */
static void read_limit(const char *dir, const char *file, struct mu_container_usage *out)
{
    uint64_t value;
    if (read_value(dir, file, "", &value) && value < NO_LIMIT) {
        /* v2's "max" is read as 0, which means no limit. */
        out->mem_limit_bytes = value;
    }
}

/* The kernel counts shared memory and tmpfs as page cache, but cannot drop them. */
static void add_shared(const char *dir, const char *name, struct mu_container_usage *out)
{
    uint64_t bytes;
    if (read_value(dir, "memory.stat", name, &bytes)) {
        out->mem_rss_bytes += bytes;
    }
}

bool plug_cgroup_usage_v2(const char *dir, struct mu_container_usage *out)
{
    bool has_cpu = read_value(dir, "cpu.stat", "user_usec", &out->cpu_user_us) &&
                   read_value(dir, "cpu.stat", "system_usec", &out->cpu_system_us);
    /* The figure "anon" does not include cached files. v1 calls this figure "rss". */
    bool has_memory = read_value(dir, "memory.stat", "anon", &out->mem_rss_bytes);
    add_shared(dir, "shmem", out);
    read_limit(dir, "memory.max", out);
    out->processes = count_processes(dir);
    return has_cpu && has_memory;
}

bool plug_cgroup_usage_v1(const char *cpu_dir,
                          const char *memory_dir,
                          struct mu_container_usage *out)
{
    uint64_t user_ns = 0;
    uint64_t system_ns = 0;
    bool has_cpu = read_value(cpu_dir, "cpuacct.usage_user", "", &user_ns) &&
                   read_value(cpu_dir, "cpuacct.usage_sys", "", &system_ns);
    out->cpu_user_us = user_ns / 1000;
    out->cpu_system_us = system_ns / 1000;
    if (!read_value(memory_dir, "memory.stat", "total_rss", &out->mem_rss_bytes)) {
        return false;
    }
    add_shared(memory_dir, "total_shmem", out);
    read_limit(memory_dir, "memory.limit_in_bytes", out);
    out->processes = count_processes(memory_dir);
    return has_cpu;
}
