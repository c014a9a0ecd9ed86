/* See usage_host.h. */
#include "agent/driver/usage_host.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/parse.h"
#include "system/file.h"

/* Enough for the lines that this module needs, which are at the start of both files. */
#define TEXT_MAX 2048u

/* Read a number, with blanks before it, and move *at behind it. */
static bool take_number(const char **at, uint64_t *out)
{
    const char *from = *at + strspn(*at, " ");
    size_t len = strspn(from, "0123456789");
    char digits[24]; /* UINT64_MAX has 20 digits */
    if (len >= sizeof(digits)) {
        return false;
    }
    memcpy(digits, from, len);
    digits[len] = '\0';
    *at = from + len;
    return mu_parse_u64(digits, out, NULL) == 0;
}

int usage_host_parse_cpu(const char *stat, struct mu_container_usage *out)
{
    /* The times, in ticks: user, nice, system, idle, iowait, irq, softirq (proc(5)). The
     * time of guests is part of `user`. */
    uint64_t t[7] = {0};
    bool is_valid = strncmp(stat, "cpu ", 4) == 0;
    const char *at = is_valid ? stat + 4 : stat;
    for (size_t i = 0; i < 7 && is_valid; i++) {
        is_valid = take_number(&at, &t[i]);
    }
    if (!is_valid) {
        return -EINVAL;
    }
    uint64_t tick_us = 1000000u / (uint64_t)sysconf(_SC_CLK_TCK);
    /* In idle and iowait, the CPU has nothing to do. */
    out->cpu_user_us = (t[0] + t[1]) * tick_us;
    out->cpu_system_us = (t[2] + t[5] + t[6]) * tick_us;
    return 0;
}

static bool find_kb(const char *text, const char *name, uint64_t *out_bytes)
{
    const char *at = strstr(text, name);
    uint64_t kb = 0;
    if (at == NULL) {
        return false;
    }
    at += strlen(name);
    if (!take_number(&at, &kb)) {
        return false;
    }
    /* The file says kB, but means 1,024 bytes. */
    *out_bytes = kb * 1024;
    return true;
}

int usage_host_parse_mem(const char *meminfo, struct mu_container_usage *out)
{
    uint64_t total = 0, available = 0;
    if (!find_kb(meminfo, "MemTotal:", &total) ||
        !find_kb(meminfo, "MemAvailable:", &available)) {
        return -EINVAL;
    }
    /* Caches that the kernel can drop count as available. */
    out->mem_rss_bytes = total > available ? total - available : 0;
    out->mem_limit_bytes = total;
    return 0;
}

int usage_host_read(struct mu_container_usage *out)
{
    char text[TEXT_MAX];
    struct mu_container_usage usage = {.struct_size = sizeof(usage)};
    int rc = file_read_start("/proc/stat", text, sizeof(text));
    rc = rc < 0 ? rc : usage_host_parse_cpu(text, &usage);
    rc = rc < 0 ? rc : file_read_start("/proc/meminfo", text, sizeof(text));
    rc = rc < 0 ? rc : usage_host_parse_mem(text, &usage);
    if (rc == 0) {
        *out = usage;
    }
    return rc;
}
