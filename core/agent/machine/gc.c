/* See gc.h. */
#include "agent/machine/gc.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agent/machine/effects.h"
#include "agent/machine/journal.h"

/* Wait this long after a failed removal. The usual causes, a mount point in the sandbox
 * or a read-only disk, do not go away by themselves. */
#define RETRY_MS 3600000u
/* The shortest time between two log lines about early removals. */
#define TOLD_MS 3600000u

/* Insert g so that the list stays sorted by due time. */
static void insert(struct agent *a, struct garbage g)
{
    size_t i = a->garbage.count;
    MU_VEC_PUSH(&a->garbage, g);
    for (; i > 0 && a->garbage.v[i - 1].due_ms > g.due_ms; i--) {
        a->garbage.v[i] = a->garbage.v[i - 1];
    }
    a->garbage.v[i] = g;
}

void agent_garbage_add(struct agent *a, const char *sandbox, int64_t forgotten_wall_ms)
{
    if (sandbox == NULL || sandbox[0] == '\0') {
        return;
    }
    /* Compute the age from wall time, because the agent may have restarted since it
     * forgot the task. The due time is monotonic. */
    int64_t age = a->now.wall_ms - forgotten_wall_ms;
    uint64_t left = age <= 0 ? a->cfg.gc_delay_ms
                    : (uint64_t)age >= a->cfg.gc_delay_ms
                        ? 0
                        : a->cfg.gc_delay_ms - (uint64_t)age;
    insert(a, (struct garbage){.sandbox = mu_xstrdup(sandbox),
                               .wall_ms = forgotten_wall_ms,
                               .due_ms = a->now.mono_ms + left});
}

void agent_garbage_on_removed(struct agent *a, const struct agent_event *ev)
{
    a->is_removing = false;
    /* Search for the sandbox, because others may have been inserted before it during the
     * removal. */
    size_t i = 0;
    while (i < a->garbage.count && strcmp(a->garbage.v[i].sandbox, ev->text) != 0) {
        i++;
    }
    if (i < a->garbage.count) {
        struct garbage g = a->garbage.v[i];
        MU_VEC_REMOVE(&a->garbage, i);
        if (ev->status < 0) {
            a->failed_removals++;
            agent_log(a, MU_WARN,
                      "sandbox not removed, trying again in an hour: dir=%s "
                      "error=%s",
                      ev->text, ev->why);
            /* Add hurry_ms, because agent_garbage_deadline_ms() subtracts it. The retry
             * must wait for the full time even if the disk is nearly full. */
            g.due_ms = a->now.mono_ms + a->disk.hurry_ms + RETRY_MS;
            insert(a, g);
        } else {
            a->removals++;
            free(g.sandbox);
        }
    }
    agent_disk_measured(a, ev->room);
}

uint64_t agent_garbage_deadline_ms(const struct agent *a)
{
    if (a->is_removing || a->garbage.count == 0) {
        return MU_NEVER_MS;
    }
    uint64_t due_ms = a->garbage.v[0].due_ms;
    return due_ms > a->disk.hurry_ms ? due_ms - a->disk.hurry_ms : 0;
}

void agent_garbage_collect(struct agent *a)
{
    if (agent_garbage_deadline_ms(a) > a->now.mono_ms) {
        return;
    }
    const struct garbage *g = &a->garbage.v[0];
    bool is_early = g->due_ms > a->now.mono_ms;
    if (is_early && a->now.mono_ms >= a->hurry_told_ms) {
        a->hurry_told_ms = a->now.mono_ms + TOLD_MS;
        agent_log(a, MU_INFO,
                  "the disk is filling up, so sandboxes are removed before --gc_delay "
                  "has passed: free_mb=%llu size_mb=%llu",
                  (unsigned long long)(a->disk.room.free_bytes >> 20),
                  (unsigned long long)(a->disk.room.size_bytes >> 20));
    }
    a->is_removing = true;
    agent_emit(a, AGENT_FX_REMOVE_SANDBOX)->sandbox = mu_xstrdup(g->sandbox);
}

bool agent_may_remove_sandboxes(const struct agent *a)
{
    /* At the greatest hurry all sandboxes are due, so those that remain have failed. */
    return a->is_removing ||
           (a->garbage.count > 0 && a->disk.hurry_ms < a->cfg.gc_delay_ms);
}

void agent_garbage_clear(struct agent *a)
{
    for (size_t i = 0; i < a->garbage.count; i++) {
        free(a->garbage.v[i].sandbox);
    }
    free(a->garbage.v);
    a->garbage.v = NULL;
    a->garbage.count = a->garbage.cap = 0;
}

/* ---- free space ---- */

#define PPM 1000000u
/* A task needs space for its output, and the journal needs space for its records. The
 * agent requires 1 % of the disk, but no more than these limits. */
#define SCARCE_BYTES (64ull << 20)
#define SCARCE_FILES 1000u
#define FULL_WATCH_MS 5000u /* how often to measure while the disk is full */

void agent_disk_look(struct agent *a)
{
    if (a->cfg.disk_watch_ms != 0 && !a->disk.is_asked) {
        a->disk.measure_at_ms = a->now.mono_ms;
    }
}

void agent_disk_blame(struct agent *a, int status)
{
    if (status == -ENOSPC || status == -EDQUOT) {
        agent_disk_look(a);
    }
}

static uint32_t used_ppm(uint64_t left, uint64_t all)
{
    return all == 0 || left >= all ? 0
                                   : (uint32_t)(PPM - (double)left / (double)all * PPM);
}

/* Return true if there is too little space. Once space is scarce, twice the minimum must
 * be free to end that state. Otherwise the state would switch back and forth. */
static bool is_scarce(const struct agent *a, uint64_t left, uint64_t all, uint64_t most)
{
    uint64_t least = all / 100 < most ? all / 100 : most;
    return all != 0 && left <= (a->disk.is_scarce ? 2 * least : least);
}

void agent_disk_measured(struct agent *a, const struct agent_room *room)
{
    struct disk *d = &a->disk;
    if (room == NULL || room->size_bytes == 0) {
        return; /* the measurement failed: keep the last one */
    }
    d->room = *room;
    d->is_scarce = is_scarce(a, room->free_bytes, room->size_bytes, SCARCE_BYTES) ||
                   is_scarce(a, room->free_files, room->files, SCARCE_FILES);
    uint32_t bytes = used_ppm(room->free_bytes, room->size_bytes);
    uint32_t files = used_ppm(room->free_files, room->files);
    uint64_t share = (bytes > files ? bytes : files) + a->cfg.gc_disk_headroom_ppm;
    d->hurry_ms = share >= PPM || d->is_scarce
                      ? a->cfg.gc_delay_ms
                      : (uint64_t)((double)a->cfg.gc_delay_ms * (double)share / PPM);
    if (!d->is_scarce) { /* the journal may have failed for lack of space */
        agent_journal_heal_soon(a);
    }
}

static void tell(struct agent *a)
{
    struct disk *d = &a->disk;
    unsigned long long left = d->room.free_bytes >> 20, all = d->room.size_bytes >> 20;
    if (!d->is_full) {
        agent_log(a, MU_INFO, "the disk has free space again: free_mb=%llu size_mb=%llu",
                  left, all);
        return;
    }
    (void)snprintf(d->text, sizeof(d->text),
                   "the disk of --work_dir is full (%llu of %llu MB and %llu files are "
                   "free), and no sandbox of an ended task can be removed, so the agent "
                   "takes no new tasks",
                   left, all, (unsigned long long)d->room.free_files);
    agent_log(a, MU_ERROR,
              "the disk is full, and no sandbox of an ended task can be removed: "
              "work_dir=%s free_mb=%llu size_mb=%llu free_files=%llu",
              a->work_dir, left, all, (unsigned long long)d->room.free_files);
}

void agent_disk_settle(struct agent *a, bool may_get_room)
{
    struct disk *d = &a->disk;
    /* A running removal keeps is_full from being set. But it does not clear is_full,
     * because the removal may free no space. */
    bool is_full = d->is_scarce && (d->is_full || !may_get_room);
    if (is_full != d->is_full) {
        d->is_full = is_full;
        tell(a);
        agent_disk_look(a);
    }
    if (is_full && d->measure_at_ms != MU_NEVER_MS &&
        d->measure_at_ms > a->now.mono_ms + FULL_WATCH_MS) {
        /* The next measurement was planned before the disk became full. Bring it
         * forward. */
        d->measure_at_ms = a->now.mono_ms + FULL_WATCH_MS;
    }
    if (a->now.mono_ms >= d->measure_at_ms) {
        uint64_t wait = a->cfg.disk_watch_ms;
        wait = is_full && wait > FULL_WATCH_MS ? FULL_WATCH_MS : wait;
        d->measure_at_ms = a->now.mono_ms + wait;
        if (!d->is_asked) { /* a disk that hangs gets no second request */
            d->is_asked = true;
            agent_emit(a, AGENT_FX_MEASURE);
        }
    }
}
