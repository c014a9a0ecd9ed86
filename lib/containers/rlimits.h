/* The names of the limits of setrlimit(). They are the names that `docker run --ulimit`
 * uses, and in capitals those of Mesos' RLimitInfo. This header needs only libc. */
#ifndef PLUG_RLIMITS_H
#define PLUG_RLIMITS_H

#include <stdbool.h>
#include <stdint.h>
#include <string.h>
#include <sys/resource.h>

enum { PLUG_RLIMITS = 16 };

/* `resource` is a number such as RLIMIT_NOFILE. These numbers are below PLUG_RLIMITS. */
static inline const char *plug_rlimit_name(uint64_t resource)
{
    static const char *const names[PLUG_RLIMITS] = {
        [RLIMIT_AS] = "as",
        [RLIMIT_CORE] = "core",
        [RLIMIT_CPU] = "cpu",
        [RLIMIT_DATA] = "data",
        [RLIMIT_FSIZE] = "fsize",
        [RLIMIT_LOCKS] = "locks",
        [RLIMIT_MEMLOCK] = "memlock",
        [RLIMIT_MSGQUEUE] = "msgqueue",
        [RLIMIT_NICE] = "nice",
        [RLIMIT_NOFILE] = "nofile",
        [RLIMIT_NPROC] = "nproc",
        [RLIMIT_RSS] = "rss",
        [RLIMIT_RTPRIO] = "rtprio",
        [RLIMIT_RTTIME] = "rttime",
        [RLIMIT_SIGPENDING] = "sigpending",
        [RLIMIT_STACK] = "stack",
    };
    return resource < PLUG_RLIMITS ? names[resource] : "unknown";
}

struct plug_rlimits {
    uint32_t given; /* one bit for each resource */
    struct {
        uint64_t soft, hard; /* UINT64_MAX: no limit */
    } v[PLUG_RLIMITS];
};

static inline uint64_t plug_rlimit_scan(const char **at)
{
    bool is_endless = **at == '-';
    uint64_t v = 0;
    for (*at += is_endless; **at >= '0' && **at <= '9'; ++*at) {
        v = v * 10 + (uint64_t)(**at - '0');
    }
    return is_endless ? UINT64_MAX : v;
}

/* Read "NAME=SOFT:HARD", where -1 means no limit, and replace that limit in *io. Returns
 * false if the text has another form. */
static inline bool plug_rlimits_put(struct plug_rlimits *io, const char *text)
{
    size_t len = strcspn(text, "=");
    for (unsigned i = 0; i < PLUG_RLIMITS && text[len] == '='; i++) {
        const char *name = plug_rlimit_name(i);
        if (strlen(name) == len && memcmp(name, text, len) == 0) {
            const char *at = text + len + 1;
            io->given |= 1u << i;
            io->v[i].soft = plug_rlimit_scan(&at);
            at += *at == ':';
            io->v[i].hard = plug_rlimit_scan(&at);
            return *at == '\0';
        }
    }
    return false;
}

#endif
