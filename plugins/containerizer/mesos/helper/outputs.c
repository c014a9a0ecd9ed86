#include "outputs.h"

#include <sys/stat.h>
#include <unistd.h>

#include "common/files.h"
#include "common/output_limit.h"

/* The time until the next check, after much output, some output, and none. */
#define FLOOD_MS 100
#define BUSY_MS 1000
#define IDLE_MS 2000
#define FLOOD_PART 16 /* "much": over 1/16 of the limit since the last check */

void nat_outputs_init(struct nat_outputs *o, uint64_t max)
{
    *o = (struct nat_outputs){.max = max};
    for (int i = 0; i < NAT_OUTPUTS; i++) {
        o->v[i].fd = -1;
        /* With -1, even an empty file counts as grown, so the next check comes soon. */
        o->v[i].seen = -1;
    }
}

void nat_outputs_take(struct nat_outputs *o, const int fds[NAT_OUTPUTS])
{
    for (int i = 0; i < NAT_OUTPUTS; i++) {
        plug_close(o->v[i].fd);
        o->v[i].fd = fds[i];
    }
}

/* Cut the file if it is too long. Returns by how much it has grown since the last
 * check. */
static uint64_t check(struct nat_outputs *o, int i)
{
    struct stat st;
    if (o->v[i].fd < 0 || fstat(o->v[i].fd, &st) < 0) {
        return 0;
    }
    if (st.st_size < o->v[i].cut) {
        /* The command has truncated the file, so the hole that an earlier cut left at the
         * start of the file is gone. */
        o->v[i].cut = 0;
    }
    if ((uint64_t)(st.st_size - o->v[i].cut) > o->max) {
        o->v[i].cut = plug_output_cut(o->v[i].fd, st.st_size, o->max);
    }
    off_t seen = o->v[i].seen;
    o->v[i].seen = st.st_size;
    return st.st_size > seen ? (uint64_t)(st.st_size - seen) : 0;
}

int nat_outputs_check(struct nat_outputs *o)
{
    if (o->max == 0) {
        return -1;
    }
    uint64_t growth = 0;
    for (int i = 0; i < NAT_OUTPUTS; i++) {
        growth += check(o, i);
    }
    if (growth > o->max / FLOOD_PART) {
        return FLOOD_MS;
    }
    return growth > 0 ? BUSY_MS : IDLE_MS;
}
