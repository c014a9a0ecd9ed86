/* Things that run out: one rule and one sentence for all fixed limits, and the interfaces
 * of the extension `supplies`. They are no part of the stable ABI. Loop thread only.
 * docs/how-to/alerts.md lists everything that fills up or expires. */
#ifndef PLUG_SUPPLIES_H
#define PLUG_SUPPLIES_H

#include <inttypes.h>
#include <stdio.h>

#include <muster/problems.h>

/* Is at most a tenth left? */
static inline bool plug_is_scarce(uint64_t used, uint64_t all)
{
    return all > 0 && used >= all - all / 10;
}

struct plug_limit {
    const char *key;    /* of the problem */
    const char *things; /* "stored secrets" */
    const char *remedy; /* a sentence without its full stop */
};

static inline void plug_tell_if_scarce(const struct mu_problem_reader *reader,
                                       const struct plug_limit *limit,
                                       uint64_t used,
                                       uint64_t all)
{
    if (plug_is_scarce(used, all)) {
        char text[512];
        (void)snprintf(text, sizeof(text),
                       "the cluster uses %" PRIu64 " of at most %" PRIu64 " %s. %s", used,
                       all, limit->things, limit->remedy);
        const struct mu_finding f = {.key = limit->key, .text = text};
        reader->tell(reader->arg, &f, NULL);
    }
}

/* The leader's latest measurements of an agent's disks. */
#define PLUG_DISKS_INTERFACE "disks"
struct plug_disk_use {
    const char *mount, *purpose;
    uint64_t used_bytes, all_bytes; /* as in df: `all` is what is used or available */
    uint64_t used_inodes, all_inodes;
};
typedef void (*plug_disk_use_cb)(void *arg, const struct plug_disk_use *disk);
struct plug_disks_calls {
    uint32_t struct_size;
    void (*each)(void *instance, const char *agent_id, plug_disk_use_cb cb, void *arg);
};

#endif
